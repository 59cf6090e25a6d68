// The help of the program and of each command. The first line of a command's text is its summary in the list of commands.
#pragma once

namespace inkmesh::cli {

inline constexpr const char* kAbout = R"(inkmesh: collaborative drawing on a cluster of equal servers, without a broker.

Try it on this machine:
  inkmesh dev --nodes 3                                  start three nodes, each with a whiteboard
  inkmesh status http://127.0.0.1:8081                   show the nodes and their problems
  inkmesh tail http://127.0.0.1:8082 drawing_demo        print the strokes of a drawing
  inkmesh draw http://127.0.0.1:8083 drawing_demo FILE   draw the strokes of a file
  inkmesh export http://127.0.0.1:8081 drawing_demo      copy a drawing, for 'inkmesh import'
  inkmesh list http://127.0.0.1:8081                     list the drawings and documents

Run it on servers:
  inkmesh init draw.example.org 10.0.0.7 10.0.0.8 ...    write the files and keys of a new cluster
  inkmesh apply draw.example.org                         install them, or a change, on all machines
  inkmesh status                                         show the nodes and their problems
  inkmesh check cluster.yaml                             find mistakes in the cluster file and its certificates
  inkmesh invite ann                                     let a person sign in and make boards
  inkmesh token --key FILE --channel 'drawing_*=write'   make a token for a client
  inkmesh node --config cluster.yaml --node ws1          run the node ws1
  inkmesh verify http://127.0.0.1:8081                   check the strokes on a node's disk
  inkmesh backup http://127.0.0.1:8081 /backup/inkmesh   copy the whole cluster, or what has changed
)";

inline constexpr const char* kUrlHelp = "Address of a node or of a load balancer [your cluster]";

inline constexpr const char* kFooter =
    "'inkmesh help COMMAND' and 'inkmesh COMMAND --help' explain a command and its options.\n"
    "Without a URL and a token, a command uses your cluster: that of the folder of 'inkmesh init' in the working or "
    "home\n"
    "directory, or for root on a server, that server's. A folder can also stand in place of the URL.\n"
    "A CHANNEL is the name of a channel (drawing_demo), the name of a board with other characters ('class 7b'), or "
    "the\n"
    "address of a board's page. yjs/ROOM is the Yjs document of a room (docs/apps/yjs.md).\n"
    "Exit codes: 0 success, 1 failure, 2 an error in the command line or in the cluster file,\n"
    "3 nobody has ever drawn on this channel, so probably its name is wrong ('inkmesh delete' exits with 1;\n"
    "'inkmesh tail --once' and 'inkmesh clear' exit with 0, unless another channel was probably meant),\n"
    "4 and 5 'inkmesh status --check' or 'inkmesh backup --check' has found problems, or cannot tell,\n"
    "5 also: a backup, or the output of 'inkmesh list' or 'inkmesh changes', may be incomplete,\n"
    "6 'inkmesh bench' found a stroke that was lost, repeated or out of order,\n"
    "70 a node stopped at once, because continuing could have lost or duplicated strokes.";

inline constexpr const char* kNodeHelp = R"(Run one node of a cluster

The node runs in the foreground and logs to standard error. All servers use the same cluster file; --node selects the
entry of this server, by default the one whose mesh address this machine has. SIGTERM and SIGINT stop the node: it sends
its clients to other nodes, stores pending strokes and ends with exit code 0. SIGHUP reads the cluster file, keys and
certificates again.

  inkmesh node --config cluster.yaml --node ws1
)";

inline constexpr const char* kDevHelp = R"(Run a whole cluster on this machine

Each node (ws1, ws2, ...) is a process with its own store and its own whiteboard. DIR keeps the drawings for the next
start, the cluster file and a log per node.

  inkmesh dev --nodes 3
  inkmesh dev --nodes 5 --port 9001 --data /tmp/five --replicas 3
  inkmesh dev --tokens
  inkmesh dev --sign-in
  inkmesh dev --network

To see how the cluster handles failures, open the address ending in /mesh: it shows what the nodes send each other, and
has buttons that kill a node, cut it off from the others and start it again. Ctrl-C stops all nodes.

Only this machine can connect, unless you add --network. Then anyone who reaches it can read and change the drawings
whose names they know, or with --tokens or --sign-in, those for which they have a link. Administration needs a token,
and the buttons and the ports between the nodes stay on this machine.
)";

inline constexpr const char* kInitHelp = R"(Write the files and keys of a new cluster, or add servers

Creates the folder NAME. In it, each server gets a folder with the cluster file, its key, the token secret, its firewall
rules and a script that installs them. Another folder is for HAProxy, which terminates TLS. Give the addresses at which the
machines reach each other. The command changes no server: 'inkmesh apply' does, and so do the lines that it prints.

  inkmesh init draw.example.org 10.0.0.7 10.0.0.8 10.0.0.9 --balancer 10.0.0.2
  inkmesh init draw.example.org 10.0.0.10               add a server
  inkmesh init draw.example.org --nodes-per-server 2    add nodes until each server has two
  inkmesh init draw.example.org --new-key ws2           replace a node's key

Before 'inkmesh apply', you may add these to the folder:

  backup_node: ws1        in cluster.yaml: that node's server makes the nightly backup, as NAME/backup.env says
  prometheus: [ADDRESS]   in cluster.yaml: the firewalls open the admin addresses to it
  NAME/NAME.pem           your own certificate, its chain and its key, in place of one from Let's Encrypt

The command keeps your edits, and can be repeated after any failure.
)";

inline constexpr const char* kApplyHelp = R"(Install the folder of 'inkmesh init' on all machines

Logs in to each machine with ssh, shows its plan, and installs your edits of FOLDER/cluster.yaml, haproxy.cfg and
token.secret in the right order. It waits until the nodes use them, restarts them in turn for new settings or a new program, and retires
removed servers. The plan has every changed setting and every step. The command asks before it loses data, opens access
or lowers fault tolerance, and refuses a change that would stop people from drawing. It can be repeated after any failure.

  inkmesh apply draw.example.org --dry-run
  inkmesh apply draw.example.org
  inkmesh apply draw.example.org --user debian

The exit code is 4 if the folder is in force, but 'inkmesh status' has found problems.
)";

inline constexpr const char* kCheckHelp = R"(Find errors in a cluster file

Lists every mistake with its line, its key and the expected value:

  cluster.yaml:12: nodes[2].client: expected host:port, found "ws3"

If the file is correct, the command explains its settings and ends with exit code 0. If not, the exit code is 2.

It also reads the certificate and the keys that the file names, if they are on this machine: a certificate that does not
fit its key is a mistake, and one that expires soon is a warning. With --node it checks what this node needs to start: run
it on the node's server, as the node's user. Host names are looked up: a name that resolves to a loopback address, as a
server's own name does on Debian, keeps the other nodes out. Without --node, a node that has an address of this machine
is checked too, but what it lacks is only a warning.

  runuser -u inkmesh -- inkmesh check /etc/inkmesh/cluster.yaml --node ws1
)";

inline constexpr const char* kKeygenHelp = R"(Generate the key of a node

Writes the private key to a new file NODE.key and prints the public key as a line for the cluster file. With keys, links
between nodes are encrypted, and no other process can join the cluster.

  inkmesh keygen ws1 --folder /etc/inkmesh
)";

inline constexpr const char* kRestartHelp = R"(Restart the node of this server when all other nodes are up

For the service inkmesh@NODE, as root. Run it on all servers at once: their nodes restart one after the other. The command
waits for the node's turn, and until all other nodes accept clients and are in step. It restarts nothing if the cluster file
has a mistake. An upgrade of the Debian package does the same in the background (systemctl status 'inkmesh-restart@*'),
and 'inkmesh apply' does it for all nodes whose program or settings have changed.

  inkmesh restart ws1
)";

inline constexpr const char* kTokenHelp = R"(Create a token for a client, or check one

A token says which channels a client may read or write. Any JWT library can make it: this command is for tests and
scripts. --key names the secret (HS256) or the private key (ES256, RS256) whose other half is in the cluster file.

  inkmesh token --key token.secret --user ann --channel 'drawing_*=write' --ttl 1h
  inkmesh token --check "$TOKEN" --config cluster.yaml

Before the = stands a channel, the beginning of its name with *, the name of a board such as 'class 7b', or the address of
its page. The board plan is the channel drawing_plan.
)";

inline constexpr const char* kInviteHelp = R"(Print the link with which a person signs in

She then has her own boards on every device, and shares them by links. Run it beside the folder of 'inkmesh init', or as
root on a server. The cluster file needs auth.sign_in.
The same NAME always leads to the same boards, so the command asks if the name is in use. Answer yes if
she has lost her link. Capital letters count.

  inkmesh invite ann
  inkmesh revoke --user ann     ends her sign-in on all devices, and all links that she has made
)";

inline constexpr const char* kRevokeHelp = R"(Revoke the tokens of a user, or those with one id

All nodes refuse these tokens, and close their connections within a second. Tokens that are signed after the command has
ended are valid. The command needs a token with the right admin on *. A revocation never ends, and cannot be undone.

With auth.sign_in, --user also ends the links that the person has made. Her boards stay, and a new invitation leads to
them. With single sign-on, lock her out at the proxy first, or her browser signs in again.

  inkmesh revoke --user ann
  inkmesh revoke http://127.0.0.1:8081 --jti links:drawing_7

Give all links of a drawing one id, with 'inkmesh token --jti'. Then one command ends all of them.
)";

inline constexpr const char* kBenchHelp = R"(Measure a running cluster

Simulated people draw in groups, and every delivery is checked. Latency counts from the time at which a stroke was due.
With --ramp, the command finds how many people the cluster carries, and names the bottleneck.

  inkmesh bench https://draw.example.org
  inkmesh bench --ramp --limit 50

It asks before it loads a cluster that is in use. It draws only in drawings of its own, and deletes them, also after
Ctrl-C. In a cluster with tokens it needs the right admin on *. See docs/operating/measuring.md.

The exit code is 6 if a stroke was lost, repeated or out of order, and 1 if the run failed in another way.
)";

inline constexpr const char* kGiveUpHelp = R"(Continue without removed nodes whose disks are lost

A change of the node list waits for removed nodes that are down if they may have the only copies of strokes. This command
says what may be missing without them, asks, and lets the change go on. First remove their lines from the cluster file,
and reload the other nodes. In a cluster with tokens this needs the right admin.

  inkmesh give-up http://127.0.0.1:8081 ws4 ws5

If 'inkmesh status' says that strokes may be missing because disks were lost, and there is no backup, this ends the warning:

  inkmesh give-up http://127.0.0.1:8081 --disk-loss
)";

inline constexpr const char* kVerifyHelp = R"(Scrub: check the strokes on a node's disk

The node compares what its disk returns with the checksums of all strokes and images, and repairs damaged ones with the
copies of other nodes. It does so by itself every few days; this command starts a check now, and shows how far it is. The
node serves its clients meanwhile. Ctrl-C ends only the command, and the check goes on. In a cluster with tokens this needs
the right admin.

  inkmesh verify http://127.0.0.1:8081
  inkmesh verify                         each node in turn, on a machine that reaches their own addresses

The exit code is 0 if everything is undamaged or repaired, and 1 if strokes are lost or still wait for another node.
)";

inline constexpr const char* kStatusHelp = R"(Show the nodes of a cluster and their problems

  inkmesh status http://127.0.0.1:8081
  inkmesh status http://127.0.0.1:8081 --wait 300 && echo finished
  inkmesh status http://127.0.0.1:8081 --check --json | jq .problems

The command asks all nodes, also through a load balancer. It prints the verdict, then each problem with what it means for
users and what to do, then a row per node. Notes, such as auth: none, are no problems.

The exit code is 0 if the node at URL gives its status, whatever that says. With --check or --wait it is the verdict:
  0   every node has answered, and nothing is wrong or unfinished
  4   there are problems
  5   cannot tell: no problem is known, but nobody answers, the token is missing, or a node gave no status
--wait also waits until all nodes have the same token keys, so that you can sign with a new key afterwards.

With --details, the first table has these columns, among others:
  STATE           "ready" if the node accepts clients
  OPEN            channels that the node's clients have open
  CHANNELS        channels in the node's store
The second table shows the other nodes as the asked node sees them:
  LAG             strokes that the peer has to store and has not confirmed to this node; an estimate while it is down
  ROUND TRIP      to the peer and back. Time limits for a peer of another zone follow it
  FOR INTEREST    strokes sent to the peer because its clients have the channel open
  FOR HOMES       strokes sent to the peer because it stores the channel
  FOR STAND-INS   strokes sent to the peer because it stores the channel while a home is down or slow
The third table shows what is left of deleted channels.
)";

inline constexpr const char* kTailHelp = R"(Print the strokes of a channel as lines of JSON

Prints the stored strokes, then new ones until Ctrl-C. If the connection is lost, the command continues at another node
without gaps or repetitions. It checks the order of the strokes: the exit code is 1 if one is missing or repeated. A
stroke with "duplicate":true is probably a second copy of a retried stroke: draw each (client, op) once. A line with
"removes" removes strokes; one with "first" and without "data" stands for removed strokes.

Strokes of different nodes are printed as they arrive, so sort them by "ts" if their order matters. With --last,
standard error names the value of --before that scrolls back to the earlier strokes. Those are printed in order.

  inkmesh tail http://127.0.0.1:8081 drawing_demo
  inkmesh tail http://127.0.0.1:8081 drawing_demo --live
  inkmesh tail http://127.0.0.1:8081 drawing_demo --last 20
  inkmesh tail http://127.0.0.1:8081 drawing_demo --last 20 --before=POSITION
  inkmesh tail http://127.0.0.1:8081 drawing_demo --once | jq -c .data > strokes.jsonl
)";

inline constexpr const char* kDrawHelp = R"(Draw the strokes of a file in a channel

FILE has the data of one stroke per line, as JSON, or is a JSON array of strokes. '-' reads standard input until its
end. A drawing of Excalidraw is drawn as 'inkmesh import' does it. The command ends with exit code 0 when every stroke is
acknowledged. If the connection is lost, it continues at another node, and each stroke is still drawn once. A file that is
drawn again with the same --client is also drawn only once.

  inkmesh draw http://127.0.0.1:8081 drawing_demo strokes.jsonl
  echo '{"t":"pen","c":"#c0392b","w":6,"p":[[200,200,0.5],[700,500,0.5]]}' |
    inkmesh draw http://127.0.0.1:8081 drawing_demo -
)";

inline constexpr const char* kExportHelp = R"(Write a drawing to a file

The file is a copy of what is on the drawing now: a line of JSON that describes it, a line for each image, and a line for
each stroke, in the order in which they are painted. Removed strokes are not in it. 'inkmesh import' reads it.

  inkmesh export http://127.0.0.1:8081 drawing_demo --output demo.jsonl
  inkmesh export http://127.0.0.1:8081 drawing_demo | gzip > demo.jsonl.gz

The exit code is 1 if strokes or images may be missing, because no node could confirm that it knows all of them. It is 3 if
nobody has ever drawn on the channel: then nothing is written, and the command names the drawing that was probably meant.

The Yjs document of a room is written as one update, for Y.applyUpdate() and for 'inkmesh import':

  inkmesh export http://127.0.0.1:8081 yjs/my-room --output my-room.yjs

In place of the URL, the folder of 'inkmesh backup' restores one drawing or document:

  inkmesh export /backup/inkmesh drawing_demo | inkmesh import http://127.0.0.1:8081 drawing_demo2
)";

inline constexpr const char* kImportHelp = R"(Draw a file in a channel

FILE is one that 'inkmesh export' has written, or a drawing of Excalidraw: .excalidraw, and .excalidraw.png or
.excalidraw.svg with an embedded scene. The whole file is checked first: if it has a mistake, nothing is drawn. An import
that was interrupted continues with the same command: nothing is added twice. Each export from a running cluster counts as
another file, so save it with --output if you may need to repeat the import.

  inkmesh import http://127.0.0.1:8081 drawing_copy demo.jsonl
  gunzip < demo.jsonl.gz | inkmesh import http://127.0.0.1:8081 drawing_copy
  inkmesh import http://127.0.0.1:8081 drawing_plan plan.excalidraw

Exported strokes are painted in the order of the file, over those that are there.

A drawing of Excalidraw can be imported again after it was changed, from a file with the same name. The board then shows
its new state: elements that were added, changed or removed in the file are added, changed or removed on the board. What
people have drawn on the board stays.

Shapes that were imported and then removed on the board stay removed. If none is left, the exit code is 1. To draw
the file again, choose another --client.

An update of Yjs is merged into the document of a room. Content that it has already is not added again:

  inkmesh import http://127.0.0.1:8081 yjs/my-room my-room.yjs
)";

inline constexpr const char* kClearHelp = R"(Remove all strokes from a drawing

Removes what is on the drawing now, for everybody. People can go on drawing in it. The drawing's history has the strokes
for 7 days, or for the `history_days` of the cluster file. To keep them for longer, make a copy first:

  inkmesh export http://127.0.0.1:8081 drawing_demo --output demo.jsonl
  inkmesh clear http://127.0.0.1:8081 drawing_demo

The exit code is 1 if strokes may remain, because no node could confirm that it knows all of them.
)";

inline constexpr const char* kDeleteHelp = R"(Delete a drawing permanently

All nodes delete the strokes, and the name can never be used again. To empty a drawing and keep its name, use
'inkmesh clear'. In a cluster with tokens this needs the right admin.

  inkmesh delete http://127.0.0.1:8081 drawing_demo --export demo.jsonl

yjs/ROOM names the Yjs document of a room. The exit code is 1 if nothing was deleted, also if nobody has ever drawn on the
channel.
)";

inline constexpr const char* kListHelp = R"(List the drawings and documents of a cluster, or its connections

Prints a line for each drawing, then for each Yjs document (yjs/ROOM): the time of its last change, and its name.

  inkmesh list http://127.0.0.1:8081
  inkmesh list http://127.0.0.1:8081 --documents --prefix 'team 7/' --json | jq -r .room
  inkmesh list http://127.0.0.1:8081 --largest 10
  inkmesh list http://127.0.0.1:8081 --connections --channel drawing_demo

A size includes history and files, before compression. --largest leaves out drawings below 64 KiB.

In a cluster with tokens this needs the right admin on *. Without tokens, names are secrets: run the command on the node's
own machine, or give it the node's admin address. The exit code is 5 if the list may be incomplete, because nodes do not
answer, or because there are more than 200 connections.
)";

inline constexpr const char* kChangesHelp = R"(Print which drawings and documents have changed

Prints a line for each that has changed since the cursor: its id, the time of its last change, and its name. Without a
cursor it prints all. A deletion has only the id, and passes every --prefix. Lines may repeat, and have no order.

  inkmesh changes http://127.0.0.1:8081 --cursor-file index.cursor
  inkmesh changes http://127.0.0.1:8081 --prefix drawing_ --follow --json

The cursor file is updated after each page is printed. A line with "reset" means that a node's store does not know the
cursor, and lists its drawings again. The command needs the same rights as 'inkmesh list'. The exit code is 5 if changes
may be missing, because nodes do not answer: a later run with the new cursor prints them.
)";

inline constexpr const char* kBackupHelp = R"(Copy the whole cluster into a folder, or check such a copy

Copies drawings, documents, files, history, deletions and revocations while the cluster runs. A later run copies only what
has changed, and applies deletions. An interrupted run leaves the backup usable, and the next one continues it. The command
needs the same rights as 'inkmesh list', and signs its own token if it has the cluster file. For a backup every night, with
generations: set backup_node in the folder of 'inkmesh init', and run 'inkmesh apply'.

  inkmesh backup https://draw.example.org /backup/inkmesh
  inkmesh backup --config /etc/inkmesh/cluster.yaml /backup/inkmesh

  0   everything that was acknowledged before the start is on the disk
  5   something may be missing, because nodes are down or resyncing
  4   nothing is missing, but there was no space to remove deleted data from the file

--check needs no cluster and changes nothing. It verifies all checksums, and prints the counts and the age:

  inkmesh backup --check /backup/inkmesh --max-age 26h

  0   undamaged, complete and recent enough
  4   damaged or too old, or a run hangs
  5   no run has been complete yet

--check-generation does the same with the newest generation of the nightly backup, on any machine that has its
backup.env and password, from the cluster's folder or this server. It exits with 4 if that generation cannot be read.

'inkmesh restore' brings back everything, and 'inkmesh export FOLDER CHANNEL' one drawing or document.
)";

inline constexpr const char* kRestoreHelp = R"(Add a backup, or a stopped node's store, to a running cluster

Sends the cluster the strokes that it lacks, and the history of erased ones, while people draw. Nothing that the cluster has is
lost, and nothing that it has removed or deleted returns. It succeeds once a quorum has everything, and can be repeated after
any failure. A folder of another cluster needs a confirmation, unless this cluster is empty.

  inkmesh restore /backup/inkmesh https://draw.example.org

With --node and without a URL, it makes the first store of a new node from a backup. Run it on each server before the first
start of the nodes.

  inkmesh restore /backup/inkmesh --config /etc/inkmesh/cluster.yaml --node ws1

The exit code is 5 if the folder is damaged or forked, or the backup is empty or was never complete. It is also 5 if the
folder cannot end the warning about lost disks. All that is intact is then restored.
A data.mdb that was cut short may not open at all, which exits with 1.
)";

inline constexpr const char* kRetireHelp = R"(Erase the store of a node that was removed from the cluster

Run it as root on the removed node's server, once the other nodes have a cluster file without that node. It waits for the
change, stops the node and disables its service, and sends the cluster any strokes that it lacks. Only when a quorum has all
of them, and the cluster has the history of erased strokes, does it erase the store. It keeps the store of a member, and can be
repeated after any failure. It also erases the old store of a node that now runs on another machine.

  inkmesh retire
)";

}  // namespace inkmesh::cli
