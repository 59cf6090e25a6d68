openapi: 3.1.0
info:
  title: inkmesh
  version: "1"
  summary: The HTTP routes of an inkmesh node.
  description: |
    Every node answers every call, so any node or a load balancer will do. protocol.md explains strokes, cursors and the WebSocket
    protocol, and back_ends.md the change feed.

    - **Compatibility.** Later releases may add fields and error codes. Ignore fields that you do not know.
    - **Numbers** are at most 2^53 - 1. Timestamps named `ts` are microseconds since 1970.
    - **Tokens.** A cluster with `auth` wants `Authorization: Bearer TOKEN`, unless `auth.anonymous` allows the call. Each operation names
      the right that it needs.
    - **Without an `auth` key** in the cluster file, a node answers 403 to other machines, proxies, foreign host names and pages of other sites.
    - **Names are secrets** in a cluster without `auth`. There the operations tagged `lists` answer only at a node's `admin` address, or to
      the node's own machine without a proxy in between, and never to a page of another origin.
    - **The `admin` address** of a node needs no token. It serves `/healthz`, `/readyz`, `/status`, `/metrics` and `/verify`, and without
      `auth` also the lists. Other paths get 404 there.
    - **`HEAD`** works wherever `GET` does.
    - **`OPTIONS`** at any path answers a CORS preflight with 204, and any other request as `GET /readyz` does.
    - **A body** has a `Content-Length` or is chunked. It must not be compressed, partial or a form. JSON bodies may have any other `Content-Type`.
    - **An unknown or repeated parameter or field** gets 400, except at pages, Yjs sockets and health checks. Names that begin with `x_` or
      `x-`, and `_`, are free.
    - **Conditions.** A `GET` evaluates `If-None-Match` (304), and `If-Match` (412) if its answer has an `ETag`. A write with a condition that
      could forbid it gets 400 and changes nothing.
    - **Long answers** are compressed for clients that send `Accept-Encoding: gzip`.
servers:
  - url: http://127.0.0.1:8081
    description: The first node of `inkmesh dev`.
security:
  - token: []
  - {}
tags:
  - {name: drawings, description: Strokes and files of a channel.}
  - {name: documents, description: Yjs documents.}
  - {name: lists, description: What a back end can ask all nodes at once.}
  - {name: access, description: Tokens.}
  - {name: operations, description: Health checks and reports for operators.}
  - {name: websockets, description: Handshakes. Use a WebSocket library for them.}
  - {name: pages, description: The pages and client libraries that a node serves.}

paths:
  /channels/{channel}:
    parameters:
      - {$ref: "#/components/parameters/Channel"}
    delete:
      operationId: deleteDrawing
      tags: [drawings]
      summary: Delete a drawing and its files permanently
      description: Needs `admin` on the channel. The name can never be used again. After a 503, send the request again.
      responses:
        "200": {$ref: "#/components/responses/Deleted"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /channels/{channel}/freeze:
    parameters:
      - {$ref: "#/components/parameters/Channel"}
    post:
      operationId: freezeDrawing
      tags: [drawings]
      summary: Freeze a drawing with its files and its document
      description: |
        Needs `admin` on the channel, or on its room. Changes by callers without `admin` then get 429 with the problem `drawing_frozen`. After a 503, send the
        request again.
      responses:
        "200": {$ref: "#/components/responses/Frozen"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "410": {$ref: "#/components/responses/Gone"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "507": {$ref: "#/components/responses/StorageFull"}
        default: {$ref: "#/components/responses/OtherError"}

  /channels/{channel}/unfreeze:
    parameters:
      - {$ref: "#/components/parameters/Channel"}
    post:
      operationId: unfreezeDrawing
      tags: [drawings]
      summary: Unfreeze a drawing
      description: |
        Needs `admin` on the channel, or on its room. After a 503, send the request again.
      responses:
        "200": {$ref: "#/components/responses/Frozen"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "410": {$ref: "#/components/responses/Gone"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "507": {$ref: "#/components/responses/StorageFull"}
        default: {$ref: "#/components/responses/OtherError"}

  /channels/{channel}/strokes:
    parameters:
      - {$ref: "#/components/parameters/Channel"}
    get:
      operationId: readHistory
      tags: [drawings]
      summary: Read a page of a drawing's strokes
      description: |
        Needs `read`. Without `cursor`, `since` and `last` the page starts at the first stroke. While `more` is true, ask again with the
        page's `cursor`. A channel that nobody has drawn on has an empty history. A `cursor` overrides `last`.

        To scroll back, begin with `last` and `plain=1`. Then ask any node with `last` and the page's `before`, until that is null.
        These pages have only the strokes to show, oldest first.
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Since"}
        - {$ref: "#/components/parameters/Last"}
        - name: before
          in: query
          description: The field `before` of the previous page. Needs `last`. Not together with `cursor`, `since` or `removed`.
          schema: {type: string}
        - name: plain
          in: query
          description: With 1, the page has only the newest strokes to show. Needs `last`. Not together with `cursor`, `since` or `removed`.
          schema: {type: integer, enum: [0, 1], default: 0}
        - name: removed
          in: query
          description: Needs `write`. With 1, removed strokes are included while the nodes keep them (`history_days`).
          schema: {type: integer, enum: [0, 1], default: 0}
      responses:
        "200":
          description: Up to 1,000 strokes or about 512 KiB. With `removed`, up to 2,000 strokes.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/History"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "410": {$ref: "#/components/responses/Gone"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}
    post:
      operationId: publishStroke
      tags: [drawings]
      summary: Publish a stroke
      description: |
        Needs `write`. The body needs only `data`, and then each call stores a stroke. There are two ways to make the call idempotent, so
        that it can be repeated at any node after a 503 or a lost answer:

        - Send the header `Idempotency-Key`.
        - Put `client` and `op` into the body, and add `retry` to a repetition.

        A repetition must have the same `data` and `removes`. Nodes compare `data` byte for byte.
      parameters:
        - name: Idempotency-Key
          in: header
          description: Any text that identifies this stroke within its channel and user, such as a UUID. Ignored beside `client` and `op`. It lasts as long as the stroke, and at least an hour.
          schema: {type: string}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NewStroke"}
      responses:
        "200":
          description: A repeated stroke that has been removed and compacted since, or a version of a permanently removed shape.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Removed"}
        "201":
          description: The stroke is on the disks of `ack` nodes.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Ack"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409":
          description: "`op_reused`: this op was used in this channel for other data. Without `retry`, also for a stroke that was removed and compacted."
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "422":
          description: "`op_reused` with the problem `key_reused`: this `Idempotency-Key` was used in this channel for other data."
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "507": {$ref: "#/components/responses/StorageFull"}
        default: {$ref: "#/components/responses/OtherError"}

  /channels/{channel}/strokes/{client}/{op}:
    parameters:
      - {$ref: "#/components/parameters/Channel"}
      - name: client
        in: path
        required: true
        description: As the stroke has it. With tokens, this includes the suffix that the node has appended.
        schema: {$ref: "#/components/schemas/Client"}
      - name: op
        in: path
        required: true
        schema: {$ref: "#/components/schemas/Op"}
    delete:
      operationId: removeStroke
      tags: [drawings]
      summary: Remove a stroke
      description: Needs `write`. Publishes a removal of the stroke that `client` has published with `op`.
      responses:
        "200":
          description: The stroke was removed earlier, and the nodes have deleted it.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Removed"}
        "201":
          description: The removal is on the disks of `ack` nodes.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Ack"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /channels/{channel}/shapes:
    parameters:
      - {$ref: "#/components/parameters/Channel"}
    get:
      operationId: readShapes
      tags: [drawings]
      summary: Read a drawing's shapes
      description: Needs `read`.
      responses:
        "200":
          description: All shapes, in the order of their creation.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Shapes"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "410": {$ref: "#/components/responses/Gone"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}
    post:
      operationId: changeShapes
      tags: [drawings]
      summary: Change many shapes in one step
      description: Needs `write`. If a shape to update is missing, nothing is changed. After a 503, repeat the call at any node.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ShapeStep"}
      responses:
        "200":
          description: The change is on the disks of `ack` nodes.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Saved"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "507": {$ref: "#/components/responses/StorageFull"}
        default: {$ref: "#/components/responses/OtherError"}

  /channels/{channel}/shapes/{id}:
    parameters:
      - {$ref: "#/components/parameters/Channel"}
      - name: id
        in: path
        required: true
        description: Percent-encoded, also its slashes.
        schema: {$ref: "#/components/schemas/ShapeId"}
    get:
      operationId: readShape
      tags: [drawings]
      summary: Read a shape
      description: Needs `read`.
      responses:
        "200":
          description: The shape.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Shape"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}
    put:
      operationId: setShape
      tags: [drawings]
      summary: Create a shape, or set all its fields
      description: Needs `write`. Only fields that differ count as changed. After a 503, repeat the call at any node.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NewShape"}
      responses:
        "200":
          description: The change is on the disks of `ack` nodes.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Shape"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "507": {$ref: "#/components/responses/StorageFull"}
        default: {$ref: "#/components/responses/OtherError"}
    patch:
      operationId: updateShape
      tags: [drawings]
      summary: Change some fields of a shape
      description: Needs `write`. After a 503, repeat the call at any node.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ShapeUpdate"}
      responses:
        "200":
          description: The change is on the disks of `ack` nodes.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Shape"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "507": {$ref: "#/components/responses/StorageFull"}
        default: {$ref: "#/components/responses/OtherError"}
    delete:
      operationId: deleteShape
      tags: [drawings]
      summary: Delete a shape
      description: Needs `write`.
      responses:
        "200":
          description: The drawing has no such shape any more, or never had it.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DeletedShape"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "410": {$ref: "#/components/responses/Gone"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "507": {$ref: "#/components/responses/StorageFull"}
        default: {$ref: "#/components/responses/OtherError"}

  /channels/{channel}/signals:
    parameters:
      - {$ref: "#/components/parameters/Channel"}
    post:
      operationId: sendSignal
      tags: [drawings]
      summary: Send a signal to a channel's current readers
      description: Needs `write`. A signal is never stored, and may be lost.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NewSignal"}
      responses:
        "202":
          description: The node has accepted the signal. This does not say that anybody has received it.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AcceptedSignal"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429":
          description: This address has exceeded `limits.signal_per_s` at this node.
          headers:
            Retry-After: {$ref: "#/components/headers/RetryAfter"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /channels/{channel}/events:
    parameters:
      - {$ref: "#/components/parameters/Channel"}
    get:
      operationId: followDrawing
      tags: [drawings]
      summary: Follow a drawing as server-sent events
      description: |
        Needs `read`. Sends the stored strokes, and then new ones as they are drawn. The `data` of each event is one message of the
        WebSocket protocol, and its `id` is the cursor after it. Send the last id to any node to continue without missing a stroke.
        Without a parameter that selects the start, the stream starts at the first stroke. Conditions such as `If-None-Match` are ignored.
      parameters:
        - {$ref: "#/components/parameters/Cursor"}
        - {$ref: "#/components/parameters/Since"}
        - {$ref: "#/components/parameters/Last"}
        - name: plain
          in: query
          description: |
            With 1, each stroke to show is one unnamed event with only its data, and a string is not quoted. Stored strokes come in painting
            order and without duplicates. All other events have a name. Treat the ids as opaque.
          schema: {type: integer, enum: [0, 1], default: 0}
        - name: live
          in: query
          description: With 1, start with new strokes. Not together with `cursor`, `since` or `last`.
          schema: {type: integer, enum: [0, 1], default: 0}
        - name: Last-Event-ID
          in: header
          description: The `id` of the last event received. It overrides the start that the query selects.
          schema: {type: string}
        - name: lastEventId
          in: query
          description: The same as the header `Last-Event-ID`, for polyfills of `EventSource`.
          schema: {type: string}
        - name: once
          in: query
          description: With 1, this is a long poll, for proxies that hold responses back. It ends when it has strokes, or after 8 s.
          schema: {type: integer, enum: [0, 1], default: 0}
        - name: wait
          in: query
          description: How many seconds a long poll waits for strokes.
          schema: {type: integer, minimum: 0, maximum: 8, default: 8}
        - name: token
          in: query
          description: For clients that cannot set `Authorization`, which it overrides.
          schema: {type: string}
      responses:
        "200":
          description: The stream. It ends after a `deleted`, `goaway` or `error` message.
          headers:
            X-Accel-Buffering:
              description: Tells nginx to pass each event on at once.
              required: true
              schema: {type: string, const: "no"}
          content:
            text/event-stream:
              schema: {type: string}
              example: |+
                data: {"type":"stroke","channel":"drawing_7","origin":"ws1~5k2m9x1q","seq":43,"ts":1763890000000123,"client":"ann","op":17,"data":{}}
                id: {"ws1~5k2m9x1q":43}

        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "410": {$ref: "#/components/responses/Gone"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /channels/{channel}/files:
    parameters:
      - {$ref: "#/components/parameters/Channel"}
    get:
      operationId: listFiles
      tags: [drawings]
      summary: List the files of a drawing
      description: Needs `admin` on the drawing. Sorted by name, and with partly uploaded files.
      parameters:
        - name: after
          in: query
          description: From the page before.
          schema: {$ref: "#/components/schemas/FileName"}
        - {$ref: "#/components/parameters/Limit"}
      responses:
        "200":
          description: One page.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/FilePage"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}
    post:
      operationId: storeFile
      tags: [drawings]
      summary: Store a file of a drawing
      description: Needs `write`. After a failure, send the request again. Nothing is stored twice.
      requestBody: {$ref: "#/components/requestBodies/File"}
      responses:
        "201": {$ref: "#/components/responses/FileStored"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "507": {$ref: "#/components/responses/StorageFull"}
        default: {$ref: "#/components/responses/OtherError"}

  /channels/{channel}/files/{name}:
    parameters:
      - {$ref: "#/components/parameters/Channel"}
      - name: name
        in: path
        required: true
        schema: {$ref: "#/components/schemas/FileName"}
    get:
      operationId: readFile
      tags: [drawings]
      summary: Read a file of a drawing
      description: Needs `read`. A file never changes.
      responses:
        "200":
          description: The file, with the type that it was stored with.
          headers:
            Cache-Control:
              required: true
              description: "`private` if the request had a token."
              schema: {type: string, pattern: "^(public|private), max-age=31536000, immutable$"}
            Content-Security-Policy:
              required: true
              description: Keeps browsers from running scripts in the file.
              schema: {type: string, pattern: sandbox}
          content:
            "*/*": {}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}
    put:
      operationId: storeNamedFile
      tags: [drawings]
      summary: Store a file whose name is known
      description: As `storeFile`. Bytes with another SHA-256 than `name` get 400.
      requestBody: {$ref: "#/components/requestBodies/File"}
      responses:
        "201": {$ref: "#/components/responses/FileStored"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "507": {$ref: "#/components/responses/StorageFull"}
        default: {$ref: "#/components/responses/OtherError"}
    delete:
      operationId: removeFile
      tags: [drawings]
      summary: Remove a file permanently
      description: Needs `admin`. The same bytes can be stored again.
      responses:
        "200":
          description: The drawing has no such file any more, or never had it.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/RemovedFile"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "410": {$ref: "#/components/responses/Gone"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "507": {$ref: "#/components/responses/StorageFull"}
        default: {$ref: "#/components/responses/OtherError"}

  /documents/{room}:
    parameters:
      - {$ref: "#/components/parameters/Room"}
    get:
      operationId: readDocument
      tags: [documents]
      summary: Read a whole document
      description: Needs `read` on the room. In a room where nobody has written, the update is empty.
      parameters:
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: One Yjs update, for `Y.applyUpdate()`.
          headers:
            ETag: {$ref: "#/components/headers/DocumentTag"}
            Inkmesh-Complete: {$ref: "#/components/headers/Complete"}
          content:
            application/octet-stream: {}
        "304":
          description: The document has this version, and no node can have more.
          headers:
            ETag: {$ref: "#/components/headers/DocumentTag"}
            Inkmesh-Complete: {$ref: "#/components/headers/Complete"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "410": {$ref: "#/components/responses/Gone"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}
    post:
      operationId: updateDocument
      tags: [documents]
      summary: Merge an update into a document
      description: Needs `write` on the room. After a failure, send the request again. Nothing is stored twice.
      requestBody:
        required: true
        description: One Yjs update in the V1 encoding, as `Y.encodeStateAsUpdate()` returns it, of up to `limits.document_message`.
        content:
          application/octet-stream: {}
      responses:
        "201":
          description: The update is on the disks of `ack` nodes.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Saved"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409":
          description: The document has other content under the update's `clientID` and clocks. The problem is `update_contradicts`.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "507": {$ref: "#/components/responses/StorageFull"}
        default: {$ref: "#/components/responses/OtherError"}
    delete:
      operationId: deleteDocument
      tags: [documents]
      summary: Delete a document permanently
      description: Needs `admin` on the room. Its clients are disconnected, and the name can never be used again.
      responses:
        "200": {$ref: "#/components/responses/Deleted"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /document-history/{room}:
    parameters:
      - {$ref: "#/components/parameters/Room"}
    get:
      operationId: readDocumentHistory
      tags: [documents]
      summary: List a document's versions, or read it as it was at a time
      description: Needs `write` on the room. Give at most one of the parameters. Times are in microseconds since 1970.
      parameters:
        - name: before
          in: query
          description: List only edits before this time, which is the `before` of the previous page.
          schema: {type: integer, format: int64, minimum: 0}
        - name: at
          in: query
          description: Return the document at this time, such as the `ts` of a version.
          schema: {type: integer, format: int64, minimum: 0}
        - name: recorded
          in: query
          description: Return the versions that the text page of release 1.0.0 has recorded, as `strokes`.
          schema: {type: integer, enum: [1]}
      responses:
        "200":
          description: The versions. With `at`, one Yjs update for a new `Y.Doc`.
          headers:
            Inkmesh-Complete:
              description: With `at`. `false` if nodes that do not answer may have more.
              schema: {type: string, enum: ["true", "false"]}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DocumentHistory"}
            application/octet-stream: {}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404":
          description: The history does not reach back to `at`. The problem is `version_expired`.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "410": {$ref: "#/components/responses/Gone"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}
    delete:
      operationId: eraseDocumentHistory
      tags: [documents]
      summary: Erase a document's history permanently
      description: Needs `admin` on the room. Today's content stays. After a 503, send the request again.
      responses:
        "200":
          description: The erasure is on the disks of `ack` nodes.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ErasedHistory"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "410": {$ref: "#/components/responses/Gone"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /changes:
    get:
      operationId: listChanges
      tags: [lists]
      summary: Read a page of the change feed
      description: |
        Needs `admin` on `*`. Says which drawings and documents have changed or were deleted since the cursor. Entries may repeat, and have
        no order. To keep an exact copy:

        1. Store a page's entries as work to do, and its cursor, in one transaction.
        2. Skip an entry if its `version` is the one that your last read of the drawing returned.
        3. Otherwise read the drawing. The work is done when a read is complete.
        4. `deleted`, or 410 from a read, is final until the next `reset`, whatever entries follow.
      parameters:
        - name: cursor
          in: query
          description: |
            That of the page before. Without it, the feed lists everything. Nodes also accept the object as JSON, in `cursor=`.
            `cursor=now` returns no changes, and the cursor for this moment.
          style: deepObject
          explode: true
          schema:
            oneOf:
              - {$ref: "#/components/schemas/FeedCursor"}
              - {type: string, enum: [now]}
        - name: prefix
          in: query
          description: |
            Only drawings whose channel begins with this text, and documents whose room does. Deletions, and rooms whose names the nodes do
            not keep, always pass. At most 128 bytes.
          schema: {type: string, maxLength: 128}
        - {$ref: "#/components/parameters/Limit"}
      responses:
        "200":
          description: A page. It may be empty although `more` is true.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ChangePage"}
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/ListForbidden"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /channels:
    get:
      operationId: listDrawings
      tags: [lists]
      summary: List drawings
      description: Needs `admin` on `*`. Sorted by channel, each once.
      parameters:
        - name: prefix
          in: query
          description: Only channels that begin with this text.
          schema: {type: string, pattern: "^[A-Za-z0-9_.:-]{0,128}$"}
        - name: order
          in: query
          description: One page with the largest drawings and documents instead, from 64 KiB on, and the largest first.
          schema: {type: string, enum: [size]}
        - {$ref: "#/components/parameters/After"}
        - {$ref: "#/components/parameters/Limit"}
      responses:
        "200": {$ref: "#/components/responses/ListPage"}
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/ListForbidden"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /documents:
    get:
      operationId: listDocuments
      tags: [lists]
      summary: List documents
      description: Needs `admin` on `*`. Sorted by channel, each once.
      parameters:
        - name: prefix
          in: query
          description: Only rooms that begin with this text. At most 128 bytes.
          schema: {type: string, maxLength: 128}
        - {$ref: "#/components/parameters/After"}
        - {$ref: "#/components/parameters/Limit"}
      responses:
        "200": {$ref: "#/components/responses/ListPage"}
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/ListForbidden"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /connections:
    get:
      operationId: listConnections
      tags: [lists]
      summary: List the WebSocket connections of all nodes
      description: Needs `admin` on `*`.
      parameters:
        - name: channel
          in: query
          description: Only connections that have this drawing open. Not together with `room`.
          schema: {$ref: "#/components/schemas/Channel"}
        - name: room
          in: query
          description: Only connections that have this document open.
          schema: {$ref: "#/components/schemas/Room"}
        - name: user
          in: query
          description: Only connections whose token has this `sub`.
          schema: {$ref: "#/components/schemas/User"}
      responses:
        "200":
          description: Up to 200 connections.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ConnectionList"}
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/ListForbidden"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /backup:
    post:
      operationId: readForBackup
      tags: [lists]
      summary: Answer a request of `inkmesh backup`, `inkmesh restore` or `inkmesh retire`
      description: Needs `admin` on `*`. Only these commands should call it, because the binary format is internal and may change between releases.
      requestBody:
        required: true
        description: Up to 2 MiB.
        content:
          application/octet-stream: {}
      responses:
        "200":
          description: The state of the nodes, or a page from one node's store.
          content:
            application/octet-stream: {}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/ListForbidden"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /revocations:
    post:
      operationId: revokeTokens
      tags: [access]
      summary: Revoke the tokens of a user, or those with one id
      description: |
        Needs `admin` on `*`. All nodes refuse these tokens, and close their connections within a second. A revocation never ends, and cannot be undone.
        After a 503, send the request again.
      security:
        - token: []
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NewRevocation"}
      responses:
        "201":
          description: The revocation is on the disks of `ack` nodes.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Revocation"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409":
          description: The cluster has no `auth`.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "429":
          description: 1,000,000 other users and ids have a revocation.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "507": {$ref: "#/components/responses/StorageFull"}
        default: {$ref: "#/components/responses/OtherError"}

  /links:
    post:
      operationId: makeLink
      tags: [access]
      summary: Make a token for one drawing, or reset such links
      description: |
        Needs `admin` on the channel or room. The token has no user, and ends when the caller's token is revoked. Unless the caller has
        signed in, it also expires with the caller's token.

        With `link`, a person who has signed in gets a token with the rights of that link and her own name, for an hour.
      security:
        - token: []
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NewLink"}
      responses:
        "201":
          description: The token for the link. After a reset, its revocation is on the disks of `ack` nodes.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SignedToken"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409":
          description: The cluster has no `auth.sign_in`.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "429":
          description: This user has reset 200 links at this node today, or 500,000 users and ids have a revocation.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "507": {$ref: "#/components/responses/StorageFull"}
        default: {$ref: "#/components/responses/OtherError"}

  /codes:
    post:
      operationId: showCode
      tags: [access]
      summary: Give a link to those who are waiting for its code
      description: Needs `admin` on the channel or room. Nothing is stored, so repeat the call every second while the code is shown.
      security:
        - token: []
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ShownCode"}
      responses:
        "202":
          description: The link is on its way to the nodes at which somebody waits.
          content:
            application/json:
              schema: {type: object}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409":
          description: The cluster has no `auth.sign_in`.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "429":
          description: This address has sent more than `limits.signal_per_s` signals and codes in a second.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        default: {$ref: "#/components/responses/OtherError"}

  /codes/open:
    post:
      operationId: openCode
      tags: [access]
      summary: Wait up to 3 s for the link of a code
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [code]
              additionalProperties: false
              properties:
                code: {$ref: "#/components/schemas/Code"}
      responses:
        "200":
          description: Somebody is showing the code.
          content:
            application/json:
              schema:
                type: object
                required: [link]
                properties:
                  link: {type: string}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404":
          description: Nobody is showing the code.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "409":
          description: The cluster has no `auth.sign_in`.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "429":
          description: 50 requests of this address are waiting, or 600 in all.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /sign-in:
    get:
      operationId: returnFromLogin
      tags: [access]
      summary: Return to the start page after a proxy's login
      security: []
      responses:
        "302":
          description: To the start page, which then asks for the token.
          headers:
            Location:
              required: true
              schema: {type: string}
        default: {$ref: "#/components/responses/OtherError"}
    post:
      operationId: signInByProxy
      tags: [access]
      summary: Get the personal token of the user for whom a sign-on proxy vouches
      description: >-
        The proxy names the user in the header that `auth.sign_in.user_header` sets, and sends the text of `proxy.secret` as `X-Inkmesh-Proxy-Secret`.
        Pages of other origins cannot read the answer.
      security: []
      responses:
        "201":
          description: The personal token, which is valid for an hour.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SignedToken"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "403":
          description: The proxy's secret or the user's name is missing, the request comes from a page of another site, or the user is revoked.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "409":
          description: The cluster has no `auth.sign_in.user_header`.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /sign-in/renew:
    post:
      operationId: renewSignIn
      tags: [access]
      summary: Renew the personal token of an invitation
      security:
        - token: []
      responses:
        "201":
          description: The same token with a later expiry.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SignedToken"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409":
          description: The cluster has no `auth.sign_in`.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /sign-out:
    get:
      operationId: returnFromLogout
      tags: [access]
      summary: Return to the start page after signing out
      description: A proxy may take this path to end its own session. The node ends nothing.
      security: []
      responses:
        "302":
          description: To the start page.
          headers:
            Location:
              required: true
              schema: {type: string}
        default: {$ref: "#/components/responses/OtherError"}

  /welcome:
    get:
      operationId: readWelcome
      tags: [access]
      summary: Learn a client's full name and limits without a WebSocket
      description: Answers what a WebSocket's `hello` would. Any valid token will do. The node keeps nothing of the call.
      parameters:
        - name: client
          in: query
          description: The client's own name. Without it, the node chooses one.
          schema: {$ref: "#/components/schemas/Client"}
      responses:
        "200":
          description: The node accepts clients, and this token.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Welcome"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /access:
    get:
      operationId: readAccess
      tags: [access]
      summary: Learn how people sign in, and what they may do without a token
      security: []
      parameters:
        - name: channel
          in: query
          schema: {$ref: "#/components/schemas/Channel"}
        - name: room
          in: query
          description: In place of `channel`.
          schema: {$ref: "#/components/schemas/Room"}
      responses:
        "200":
          description: The settings that pages need.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Access"}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/OtherError"}

  /healthz:
    get:
      operationId: checkHealth
      tags: [operations]
      summary: Check that the process works
      security: []
      responses:
        "200":
          description: The process works.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Health"}
        "503":
          description: The node's main loop has been stuck for 10 s.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        default: {$ref: "#/components/responses/OtherError"}

  /readyz:
    get:
      operationId: checkReadiness
      tags: [operations]
      summary: Check whether the node accepts clients
      description: For load balancers. A node with a health problem is ready while no other node is better off.
      security: []
      responses:
        "200":
          description: The node accepts clients.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Readiness"}
        "503":
          description: The node accepts no clients. A node that is stopping or overloaded answers with an error.
          headers:
            Retry-After: {$ref: "#/components/headers/RetryAfter"}
          content:
            application/json:
              schema:
                oneOf:
                  - {$ref: "#/components/schemas/Readiness"}
                  - {$ref: "#/components/schemas/Error"}
        default: {$ref: "#/components/responses/OtherError"}

  /status:
    get:
      operationId: readStatus
      tags: [operations]
      summary: Read a node's status, and the addresses of all nodes
      description: Without `admin` on `*`, the answer has only `node`, `epoch`, `cluster_id` and `nodes`.
      parameters:
        - name: node
          in: query
          description: Return the status of this node instead, fetched over the mesh. Ignored without `admin` on `*`.
          schema: {type: string}
        - name: channel
          in: query
          description: Add the field `channel`, if clients of the node have used this channel recently.
          schema: {$ref: "#/components/schemas/Channel"}
      responses:
        "200":
          description: The status.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Status"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504":
          description: The node that `node` names does not answer.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        default: {$ref: "#/components/responses/OtherError"}

  /metrics:
    get:
      operationId: readMetrics
      tags: [operations]
      summary: Read a node's metrics
      description: Needs `admin` on `*`.
      responses:
        "200":
          description: Metrics in the text format of Prometheus.
          content:
            text/plain:
              schema: {type: string}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        default: {$ref: "#/components/responses/OtherError"}

  /verify:
    get:
      operationId: readDiskCheck
      tags: [operations]
      summary: Read the progress of the node's disk check
      description: Needs `admin` on `*`.
      responses:
        "200":
          description: The state of the check.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DiskCheck"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        default: {$ref: "#/components/responses/OtherError"}
    post:
      operationId: startDiskCheck
      tags: [operations]
      summary: Compare the node's stored strokes with their checksums
      description: Needs `admin` on `*`. The check has ended when `whole` changes.
      responses:
        "202":
          description: The check starts, or is running already.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DiskCheck"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        default: {$ref: "#/components/responses/OtherError"}

  /give-up:
    post:
      operationId: giveUpNodes
      tags: [operations]
      summary: Continue a change of the node list without removed nodes that are down
      description: Needs `admin` on `*`. Strokes that only these nodes have are lost. `inkmesh give-up` explains the risk first.
      parameters:
        - name: nodes
          in: query
          required: true
          description: The ids of all removed nodes that are down, separated by commas.
          explode: false
          schema: {type: array, minItems: 1, items: {type: string}}
      responses:
        "200":
          description: The node's status, once the decision is on its disk. If that takes 8 s, the answer is a 503, and you should send the request again.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Status"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409":
          description: The node does not wait for one of these nodes.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        default: {$ref: "#/components/responses/OtherError"}

  /ws:
    get:
      operationId: connect
      tags: [websockets]
      summary: Connect with the client protocol
      description: Subprotocol `inkmesh.v1`. The token goes into the message `hello`. See protocol.md.
      security: []
      responses:
        "101": {$ref: "#/components/responses/Upgraded"}
        "400": {$ref: "#/components/responses/BadHandshake"}
        "426": {$ref: "#/components/responses/UpgradeRequired"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /yjs:
    get:
      operationId: connectHocuspocus
      tags: [websockets]
      summary: Connect a Hocuspocus provider
      description: See hocuspocus.md.
      security: []
      responses:
        "101": {$ref: "#/components/responses/Upgraded"}
        "400": {$ref: "#/components/responses/BadHandshake"}
        "426": {$ref: "#/components/responses/UpgradeRequired"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /yjs/{room}:
    parameters:
      - {$ref: "#/components/parameters/Room"}
    get:
      operationId: connectYjs
      tags: [websockets]
      summary: Connect a y-websocket provider
      description: See yjs.md.
      security: []
      responses:
        "101": {$ref: "#/components/responses/Upgraded"}
        "400": {$ref: "#/components/responses/BadHandshake"}
        "426": {$ref: "#/components/responses/UpgradeRequired"}
        "503": {$ref: "#/components/responses/Unavailable"}
        default: {$ref: "#/components/responses/OtherError"}

  /:
    get:
      operationId: readBoardPage
      tags: [pages]
      summary: Load the whiteboard
      security: []
      parameters:
        - name: board
          in: query
          description: Read by the page. `abc123` opens the channel `drawing_abc123`.
          schema: {type: string}
        - {$ref: "#/components/parameters/Whole"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200": {$ref: "#/components/responses/StaticFile"}
        "302":
          description: With `auth.sign_in` and without `board`, to the start page.
          headers:
            Location:
              required: true
              schema: {type: string}
        "304": {$ref: "#/components/responses/StaticFileUnchanged"}
        default: {$ref: "#/components/responses/OtherError"}

  /{file}:
    get:
      operationId: readStaticFile
      tags: [pages]
      summary: Load another page, a client library or an npm package
      security: []
      parameters:
        - name: file
          in: path
          required: true
          description: |
            - Pages: `boards`, `pad`, `text`, `encrypted`, `mesh`.
            - Libraries: `inkmesh.js`, `inkmesh.py`.
            - npm packages: `inkmesh-client.tgz`, `inkmesh-excalidraw.tgz`, `inkmesh-socketio.tgz`, and the same with a version.
            - `offline.js`, the pages' service worker, and `licenses.txt`.
          schema: {type: string}
        - {$ref: "#/components/parameters/Whole"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200": {$ref: "#/components/responses/StaticFile"}
        "302":
          description: The package has another address, with its exact version.
          headers:
            Location:
              required: true
              schema: {type: string}
        "304": {$ref: "#/components/responses/StaticFileUnchanged"}
        "404": {$ref: "#/components/responses/NotFound"}
        default: {$ref: "#/components/responses/OtherError"}

  /assets/{file}:
    get:
      operationId: readAsset
      tags: [pages]
      summary: Load a script, style or font of a page
      security: []
      parameters:
        - name: file
          in: path
          required: true
          description: Contains a hash, so the file never changes.
          schema: {type: string}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200": {$ref: "#/components/responses/StaticFile"}
        "304": {$ref: "#/components/responses/StaticFileUnchanged"}
        "404": {$ref: "#/components/responses/NotFound"}
        default: {$ref: "#/components/responses/OtherError"}

webhooks:
  drawings.changed:
    post:
      operationId: receiveChanges
      tags: [lists]
      summary: Receive the changes of one node's store
      description: |
        Each node calls the addresses under `webhooks` in its cluster file, so a change arrives once for each copy. The rules of
        `listChanges` apply. Calls are signed as Standard Webhooks specifies: verify them with one of that project's libraries.
      security: []
      parameters:
        - name: webhook-id
          in: header
          required: true
          description: The same in each retry of a call.
          schema: {type: string, minLength: 1}
        - name: webhook-timestamp
          in: header
          required: true
          description: Of this attempt, in seconds since 1970.
          schema: {type: string, pattern: "^[0-9]+$"}
        - name: webhook-signature
          in: header
          required: true
          description: One signature for each secret of the hook, separated by spaces.
          schema: {type: string, pattern: "^v1,[A-Za-z0-9+/=]+( v1,[A-Za-z0-9+/=]+)*$"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ChangeEvent"}
      responses:
        2XX:
          description: The receiver has stored the entries. The node continues after them.
        default:
          description: A failure, as is a redirect or no answer within 15 s. The node tries again and never gives up.

components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      bearerFormat: JWT
      description: Signed by your back end. See access.md.

  parameters:
    Channel:
      name: channel
      in: path
      required: true
      schema: {$ref: "#/components/schemas/Channel"}
    Room:
      name: room
      in: path
      required: true
      description: Percent-encoded, also its slashes, as in `team%207%2Fplan`.
      schema: {$ref: "#/components/schemas/Room"}
    Cursor:
      name: cursor
      in: query
      description: Start after this cursor. Not together with `since`. Nodes also accept the object as JSON, in `cursor=`.
      style: deepObject
      explode: true
      schema: {$ref: "#/components/schemas/Cursor"}
    Since:
      name: since
      in: query
      description: Start at this time, in microseconds. A value that looks like seconds or milliseconds gets 400.
      schema: {$ref: "#/components/schemas/Timestamp"}
    Last:
      name: last
      in: query
      description: The number of newest strokes to start with, not counting removed ones. Not together with `since`. A `cursor` overrides it.
      schema: {type: integer, minimum: 0, maximum: 10000}
    After:
      name: after
      in: query
      description: The field `after` of the page before.
      schema: {type: string}
    Limit:
      name: limit
      in: query
      description: The most entries of the page. A page of the feed may have one entry from each node, even if that is more.
      schema: {type: integer, minimum: 1, maximum: 1000, default: 1000}
    IfNoneMatch:
      name: If-None-Match
      in: header
      description: The `ETag` of an earlier answer.
      schema: {type: string}
    Whole:
      name: whole
      in: query
      description: Return a page as one file, with its scripts and styles.
      schema: {type: integer, enum: [1]}

  headers:
    RetryAfter:
      description: Seconds to wait before the next try.
      schema: {type: string, pattern: "^[0-9]+$"}
    DocumentTag:
      required: true
      description: '`W/"VERSION"`, with the `version` that lists and the feed have. For a reader in a room with `keep_deleted`, `_read` follows it.'
      schema: {type: string, pattern: '^W/"[0-9a-f]{16}(_read)?"$'}
    Complete:
      required: true
      description: "`false` if nodes that do not answer may have more of the document."
      schema: {type: string, enum: ["true", "false"]}
    FileTag:
      required: true
      schema: {type: string, pattern: '^"[^"]+"$'}

  requestBodies:
    File:
      required: true
      description: 1 byte to 10 MiB. `Content-Type` is stored with the file, and has at most 100 characters without quotes.
      content:
        application/octet-stream: {}
        "*/*": {}

  responses:
    Frozen:
      description: The state is on the disks of `ack` nodes.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Frozen"}
    Deleted:
      description: The deletion is on the disks of `ack` nodes. A repeated deletion gets the same answer.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Deleted"}
    FileStored:
      description: The file is on the disks of `ack` nodes.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/StoredFile"}
    ListPage:
      description: A page. It may be empty although `more` is true.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ListPage"}
    StaticFile:
      description: The file.
      headers:
        ETag: {$ref: "#/components/headers/FileTag"}
      content:
        "*/*": {}
    StaticFileUnchanged:
      description: The file has this `ETag`.
      headers:
        ETag: {$ref: "#/components/headers/FileTag"}
    Upgraded:
      description: The connection is a WebSocket now.
      headers:
        Upgrade:
          required: true
          schema: {type: string, enum: [websocket]}
        Sec-WebSocket-Accept:
          required: true
          schema: {type: string}
        Sec-WebSocket-Protocol:
          description: If the client has offered one.
          schema: {type: string}
    BadHandshake:
      description: The handshake has another version, key or subprotocol than the node takes.
      headers:
        Sec-WebSocket-Version:
          schema: {type: string, enum: ["13"]}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    UpgradeRequired:
      description: The request is no WebSocket handshake.
      headers:
        Upgrade:
          required: true
          schema: {type: string, enum: [websocket]}
        Sec-WebSocket-Version:
          required: true
          schema: {type: string, enum: ["13"]}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    BadRequest:
      description: A name, a parameter or the body is wrong. `message` says what was expected.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    BadQuery:
      description: A parameter is wrong or has two values, or is a filter that this list does not have.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    Unauthorized:
      description: The call needs a token, or the token is not valid.
      headers:
        WWW-Authenticate:
          required: true
          schema: {type: string, enum: [Bearer]}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    Forbidden:
      description: The token lacks the right, or the page's origin is not allowed.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    ListForbidden:
      description: The token lacks `admin` on `*`. Or the cluster has no `auth`, and the caller is remote, behind a proxy, or a page.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    NotFound:
      description: There is no such stroke, shape, file or node. A browser that navigates here gets a page instead.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    Gone:
      description: The drawing or document was deleted. This is final.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    TooLarge:
      description: The body, or the document, is over a limit. `message` names it. A retry does not help.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    Unavailable:
      description: The node is busy, starting or stopping, or needs nodes that do not answer. Try again, preferably at another node.
      headers:
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    StorageFull:
      description: The node's store is full or, if the error has `limit`, the drawing is.
      headers:
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    OtherError:
      description: |
        Any path may answer with these:

        | status | reason |
        | --- | --- |
        | 400 | the request is not valid HTTP, or has a parameter, condition or body that the operation cannot honour |
        | 401 | the token is not valid |
        | 403 | the page's origin is not allowed, or the cluster file has no `auth` key and the caller is not local |
        | 404 | an `admin` address does not serve this path |
        | 405 | the path does not take this method |
        | 411 | an HTTP/1.0 request has a chunked body |
        | 412 | `If-Match` does not name the current `ETag` |
        | 413 | the body is too large |
        | 415 | the body is compressed, or a form |
        | 429 | too many requests or connections, or a change to a frozen drawing |
        | 431 | the request's line and headers are over 16,000 bytes. The query of a channel's URL counts separately, and may have 512 KiB |
        | 501 | the method or transfer coding is unknown |
        | 503 | the node is overloaded or stopping |
        | 505 | the request is not HTTP/1.x |
      headers:
        Allow:
          description: With 405, the methods of the path.
          schema: {type: string}
        Accept-Encoding:
          description: With 415.
          schema: {type: string, enum: [identity]}
        WWW-Authenticate:
          description: With 401.
          schema: {type: string, enum: [Bearer]}
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}

  schemas:
    Frozen:
      type: object
      required: [channel, frozen]
      properties:
        channel: {type: string}
        frozen: {type: boolean}
    Channel:
      type: string
      description: The name of a drawing. It needs no creation. The channel of a document begins with `yjs:`.
      pattern: "^[A-Za-z0-9_.:-]{1,128}$"
      examples: [drawing_demo]
    Room:
      type: string
      description: The name of a Yjs document, 1 to 1,000 bytes. Users may choose it, so escape it wherever you show it.
      minLength: 1
      maxLength: 1000
      examples: [team 7/plan]
    Client:
      type: string
      description: The name of an author.
      pattern: "^[A-Za-z0-9_.:-]{1,64}$"
    User:
      type: string
      description: The `sub` of a token, 1 to 128 bytes without control characters.
      minLength: 1
      maxLength: 128
    Op:
      type: integer
      format: int64
      description: The author's number for a stroke. Never use one for two strokes of a channel.
      minimum: 1
      maximum: 9007199254740991
    Origin:
      type: string
      description: The node process that numbered a stroke.
      examples: [ws1~5k2m9x1q]
    Count:
      type: integer
      format: int64
      minimum: 0
    Timestamp:
      type: integer
      format: int64
      description: Microseconds since 1970.
      minimum: 0
      maximum: 9007199254740991
    Time:
      type: string
      format: date-time
      examples: ["2026-12-31T18:30:00Z"]
    FileName:
      type: string
      description: The SHA-256 of the file's bytes.
      pattern: "^[0-9a-f]{64}$"
    Version:
      type: string
      description: A hash of the drawing's cursor. Versions have no order, so compare them only for equality.
      pattern: "^[0-9a-f]{16}$"
    Cursor:
      type: object
      description: >-
        For each origin, the last `seq` that the reader has. Keep the entry `…~identity`, which names the channel. A history or a plain stream
        answers 400 with the problem `cursor_mismatch` to the cursor of another channel, or one with strokes that the cluster has lost.
      additionalProperties: {$ref: "#/components/schemas/Count"}
      examples: [{ws1~5k2m9x1q: 43}]
    FeedCursor:
      type: object
      description: A position in the feed of each node. Pass it back unchanged.
      additionalProperties: {$ref: "#/components/schemas/Count"}
    Removes:
      type: object
      description: For each origin, ranges `[first, last]` of the `seq` of removed strokes. At most 48 KiB.
      additionalProperties:
        type: array
        items: {type: array, minItems: 2, maxItems: 2, items: {$ref: "#/components/schemas/Count"}}
      examples: [{ws1~5k2m9x1q: [[43, 43], [50, 61]]}]

    Error:
      type: object
      required: [type, code, message]
      properties:
        type: {type: string, const: error}
        code:
          type: string
          description: Later releases may add codes.
          examples:
            [bad_message, bad_channel, bad_method, unauthorized, forbidden, not_found, op_reused, deleted, length_required, too_large,
             precondition_failed, upgrade_required, rate_limited, too_many_channels, unavailable, storage_full]
        message: {type: string, description: For people. It may change.}
        problem:
          type: string
          description: Tells some errors from others with the same `code`. docs/reference/problems.md lists the values, and later releases may add more.
          examples: [admin_address, local_only, listing_restricted, body_too_large, cursor_mismatch, key_reused, origin_refused, token_required, token_expired, token_revoked,
            token_key_removed, token_invalid, right_missing, right_needs_token, document_deleted, update_contradicts, version_expired, drawing_frozen, drawing_full, node_full]
        retry_ms:
          $ref: "#/components/schemas/Count"
          description: How long to wait before the next try.
        channel: {type: string}
        limit:
          $ref: "#/components/schemas/Count"
          description: With `storage_full`, the drawing's size limit in bytes.
        shape: {type: string, description: The id of the shape that is missing or too large.}

    NewStroke:
      type: object
      description: |
        Has `data`, `removes` or both. With both, the stroke replaces those that it names. `client` and `op` come together. Without them,
        the node chooses both.
      properties:
        client:
          $ref: "#/components/schemas/Client"
          description: With `auth`, at most 52 characters. The node appends 12 that name the user, and hashes the name of a guest.
        op: {$ref: "#/components/schemas/Op"}
        data: {description: Any JSON value of up to 64 KiB and 64 levels. Readers get it byte for byte.}
        removes: {$ref: "#/components/schemas/Removes"}
        retry: {type: boolean, description: The stroke may have been sent before.}
        replace:
          type: boolean
          description: The stroke is a version of the shape that it removes, so of concurrent replacements only the last is shown. By default true without `op`.
    ShapeId: {type: string, minLength: 1, maxLength: 256}
    Fields:
      type: object
      description: Any JSON object. Concurrent changes merge by its top-level fields, and null is a value.
      additionalProperties: true
    UnsetFields: {type: array, items: {type: string}, description: The names of the fields to remove.}
    Shape:
      type: object
      required: [id, fields]
      properties:
        id: {type: string}
        fields: {$ref: "#/components/schemas/Fields"}
        complete: {type: boolean, description: Only when one shape is read. False if an acknowledged change may be missing.}
    Shapes:
      type: object
      required: [shapes, complete]
      properties:
        shapes: {type: array, items: {$ref: "#/components/schemas/Shape"}}
        complete: {type: boolean, description: False if an acknowledged change may be missing.}
    NewShape:
      type: object
      required: [fields]
      properties:
        fields: {$ref: "#/components/schemas/Fields"}
    ShapeUpdate:
      type: object
      description: Has `fields`, `unset` or both.
      properties:
        fields: {$ref: "#/components/schemas/Fields"}
        unset: {$ref: "#/components/schemas/UnsetFields"}
    ShapeStep:
      type: object
      required: [changes]
      properties:
        changes: {type: array, maxItems: 10000, items: {$ref: "#/components/schemas/ShapeChange"}}
    ShapeChange:
      type: object
      description: The same as a call with this method for this shape.
      required: [method, id]
      properties:
        method: {type: string, enum: [PUT, PATCH, DELETE]}
        id: {$ref: "#/components/schemas/ShapeId"}
        fields: {$ref: "#/components/schemas/Fields"}
        unset: {$ref: "#/components/schemas/UnsetFields"}
    DeletedShape:
      type: object
      required: [id, deleted]
      properties:
        id: {$ref: "#/components/schemas/ShapeId"}
        deleted: {type: boolean, const: true}
    NewSignal:
      type: object
      required: [data]
      properties:
        data: {description: Any JSON value of up to 64 KiB and 64 levels.}
        client:
          $ref: "#/components/schemas/Client"
          description: The sender, as in a stroke. Without it, the node chooses a name.
        key:
          $ref: "#/components/schemas/Client"
          description: Lets the signal replace queued ones with the same client, channel and key.
        to:
          $ref: "#/components/schemas/Client"
          description: The full name of the only subscriber that gets the signal. Leave it out to reach everybody, because null gets 400.
    AcceptedSignal:
      type: object
      required: [channel]
      properties:
        channel: {$ref: "#/components/schemas/Channel"}
    Stroke:
      type: object
      description: A stroke, a removal, or a gap that stands for removed strokes. A gap has no `ts`, `client`, `op` and `data`.
      required: [origin, seq]
      properties:
        origin: {$ref: "#/components/schemas/Origin"}
        first:
          $ref: "#/components/schemas/Count"
          description: The numbers from `first` on were removed, up to this stroke, or for a gap up to and including `seq`.
        seq:
          $ref: "#/components/schemas/Count"
          description: The number within the channel and origin.
        ts:
          $ref: "#/components/schemas/Timestamp"
          description: Paint strokes in the order of `ts`, `origin` and `seq`.
        client: {type: string, description: "The author. For a node's own removal, its origin."}
        op: {$ref: "#/components/schemas/Op"}
        data: {description: As it was published.}
        removes: {$ref: "#/components/schemas/Removes"}
        user: {$ref: "#/components/schemas/User"}
        duplicate: {type: boolean, description: Probably a second copy. Draw each pair of `client` and `op` once.}
    History:
      type: object
      description: Has `cursor` and `version`, unless the request had `before`.
      required: [strokes, more, complete]
      properties:
        strokes: {type: array, items: {$ref: "#/components/schemas/Stroke"}}
        cursor: {$ref: "#/components/schemas/Cursor"}
        more: {type: boolean}
        complete: {type: boolean, description: True on the last page if no acknowledged stroke can be missing.}
        version:
          $ref: "#/components/schemas/Version"
          description: On the last page, the version that the reader has now.
        before:
          type: [string, "null"]
          description: |
            Where the older strokes are, or null if there are none. Only null means the start, because a page can be shorter than `last`.
            The first page of a request with `last` has this field, unless the request has `removed`.
    Ack:
      type: object
      required: [channel, origin, seq, ts, copies]
      properties:
        channel: {$ref: "#/components/schemas/Channel"}
        origin: {$ref: "#/components/schemas/Origin"}
        seq: {$ref: "#/components/schemas/Count"}
        ts: {$ref: "#/components/schemas/Timestamp"}
        copies:
          $ref: "#/components/schemas/Count"
          description: Nodes that have stored it.
        duplicate: {type: boolean, description: It was stored before. The other fields name the first copy.}
    Removed:
      type: object
      required: [channel, removed]
      properties:
        channel: {$ref: "#/components/schemas/Channel"}
        removed: {type: boolean, const: true}
    Deleted:
      type: object
      required: [channel, deleted]
      properties:
        channel: {$ref: "#/components/schemas/Channel"}
        deleted: {type: boolean, const: true}
    Saved:
      type: object
      required: [channel, saved]
      properties:
        channel: {$ref: "#/components/schemas/Channel"}
        saved: {type: boolean, const: true}
    DocumentHistory:
      type: object
      required: [complete]
      properties:
        since: {type: integer, format: int64, description: The earliest time that can be read. Missing if the history has the document's start.}
        complete: {type: boolean, description: False if nodes that do not answer may have more.}
        more: {type: boolean}
        before: {type: integer, format: int64, description: "With `more`: the parameter for the page of older versions."}
        versions:
          type: array
          description: The newest 5,000, oldest first.
          items: {$ref: "#/components/schemas/DocumentVersion"}
        strokes:
          type: array
          description: With `recorded`, in place of `versions`.
          items: {$ref: "#/components/schemas/Stroke"}
    DocumentVersion:
      type: object
      description: A run of edits by one connection.
      required: [ts, first_ts, client, added, deleted]
      properties:
        ts: {type: integer, format: int64, description: The time of its last edit.}
        first_ts: {type: integer, format: int64}
        client: {type: string, description: Names the connection.}
        user: {$ref: "#/components/schemas/User"}
        name: {type: string, description: The `user.name` of the author's awareness state. People choose it themselves.}
        added: {type: integer, format: int64, description: "Yjs items: letters, elements, marks and values."}
        deleted: {type: integer, format: int64}
    ErasedHistory:
      type: object
      required: [channel, erased]
      properties:
        channel: {$ref: "#/components/schemas/Channel"}
        erased: {type: boolean, const: true}
    StoredFile:
      type: object
      required: [file]
      properties:
        file: {$ref: "#/components/schemas/FileName"}

    RemovedFile:
      type: object
      required: [file, removed]
      properties:
        file: {$ref: "#/components/schemas/FileName"}
        removed: {type: boolean, const: true}
    FileEntry:
      type: object
      required: [file, size, ts]
      properties:
        file: {$ref: "#/components/schemas/FileName"}
        size:
          $ref: "#/components/schemas/Count"
          description: The bytes that it counts towards the size of the drawing.
        ts: {$ref: "#/components/schemas/Timestamp"}
    FilePage:
      type: object
      required: [files, after, more, size, size_limit, complete]
      properties:
        files: {type: array, maxItems: 1000, items: {$ref: "#/components/schemas/FileEntry"}}
        after: {type: [string, "null"], description: For the next page. Null on the last one.}
        more: {type: boolean}
        size:
          $ref: "#/components/schemas/Count"
          description: Bytes of the whole drawing.
        size_limit: {type: [integer, "null"], format: int64, description: In bytes. Null if the drawing has none.}
        complete: {type: boolean, description: False if nodes that did not answer may have more files for this page.}
    DrawingId:
      type: string
      description: The first 32 hex digits of the SHA-256 of the channel. Keep it, because a deletion has no other name.
      pattern: "^[0-9a-f]{32}$"
    RoomOfEntry:
      type: [string, "null"]
      description: Only documents have this field. Null if the name is not UTF-8, or too long for the nodes to keep.
    Entry:
      type: object
      description: A drawing or a document.
      required: [id, channel, version, ts]
      properties:
        id: {$ref: "#/components/schemas/DrawingId"}
        channel: {$ref: "#/components/schemas/Channel"}
        room: {$ref: "#/components/schemas/RoomOfEntry"}
        version: {$ref: "#/components/schemas/Version"}
        ts:
          $ref: "#/components/schemas/Timestamp"
          description: Of the newest stroke.
        size:
          $ref: "#/components/schemas/Count"
          description: Only in lists. Bytes of the whole drawing, with history and files, before compression.
    Deletion:
      type: object
      required: [id, deleted]
      properties:
        id: {$ref: "#/components/schemas/DrawingId"}
        deleted: {type: boolean, const: true}
    Change:
      oneOf:
        - {$ref: "#/components/schemas/Entry"}
        - {$ref: "#/components/schemas/Deletion"}
    ChangePage:
      type: object
      required: [changes, cursor, more, complete]
      properties:
        changes: {type: array, items: {$ref: "#/components/schemas/Change"}}
        cursor: {$ref: "#/components/schemas/FeedCursor"}
        more: {type: boolean, description: Ask again at once.}
        complete:
          type: boolean
          description: |
            If `more` is false, all strokes and deletions that were acknowledged before the call have been listed. With `cursor=now`, every
            node has reported its position. Otherwise that cursor misses nothing either, but later pages may also list older changes.
        reset:
          type: boolean
          description: The cluster may have lost strokes or deletions, or the cursor is for another prefix. Everything is listed again, so compare your copy with the lists.
    ListPage:
      type: object
      required: [entries, after, more, complete]
      properties:
        entries: {type: array, maxItems: 1000, items: {$ref: "#/components/schemas/Entry"}}
        after: {type: [string, "null"], description: For the next page. Null on the last one.}
        more: {type: boolean}
        complete: {type: boolean, description: False if nodes that did not answer may have more entries for this page.}
    Connection:
      type: object
      required: [node, client, open, open_count]
      properties:
        node: {type: string}
        client: {type: string}
        user: {$ref: "#/components/schemas/User"}
        open:
          type: array
          description: Up to 10 of the drawings and documents that it has open.
          maxItems: 10
          items:
            type: object
            required: [channel]
            properties:
              channel: {$ref: "#/components/schemas/Channel"}
              room: {$ref: "#/components/schemas/RoomOfEntry"}
        open_count:
          $ref: "#/components/schemas/Count"
          description: All that it has open.
    ConnectionList:
      type: object
      required: [connections, total, complete]
      properties:
        connections: {type: array, maxItems: 200, items: {$ref: "#/components/schemas/Connection"}}
        total:
          $ref: "#/components/schemas/Count"
          description: All connections that match, at the nodes that answered.
        complete: {type: boolean, description: Every node has answered.}
    ChangeEvent:
      type: object
      required: [type, timestamp, data]
      properties:
        type: {type: string, const: drawings.changed}
        timestamp: {$ref: "#/components/schemas/Time"}
        data:
          type: object
          required: [node, changes]
          properties:
            node: {type: string, description: The id of the calling node.}
            changes: {type: array, maxItems: 100, items: {$ref: "#/components/schemas/Change"}}
            reset:
              type: boolean
              description: The node starts at the beginning of its feed, because the hook is new or the cluster may have lost data.

    NewRevocation:
      type: object
      description: Has `sub` and `before`, or `jti` and optionally `before`.
      additionalProperties: false
      properties:
        sub: {$ref: "#/components/schemas/User"}
        jti: {type: string, minLength: 1, maxLength: 8192, description: The id of a token. Many tokens may share one.}
        before:
          $ref: "#/components/schemas/Time"
          description: Only tokens whose `iat` is before this time. Use the clock that signs the tokens. From the year 2000 to 15 minutes ahead.
        until:
          $ref: "#/components/schemas/Time"
          deprecated: true
          description: Has no effect, because a revocation never ends.
      oneOf:
        - required: [sub, before]
        - required: [jti]
    NewLink:
      type: object
      description: Has `right` with `channel` or `room`, or only `link`.
      additionalProperties: false
      properties:
        channel: {$ref: "#/components/schemas/Channel"}
        room:
          $ref: "#/components/schemas/Room"
          description: Must not end in `*`.
        right: {type: string, enum: [read, write]}
        reset: {type: boolean, description: First end all earlier links with this right to the drawing.}
        keep_history: {type: boolean, deprecated: true, description: "Has no effect, because no link can remove anything permanently."}
        link: {type: string, description: The token of a link that has no user.}
      oneOf:
        - required: [channel, right]
        - required: [room, right]
        - required: [link]
    Code:
      type: string
      pattern: "^[A-Za-z0-9_.:-]{8,64}$"
      examples: [BCDFGHJKL]
    ShownCode:
      type: object
      description: Has `channel` or `room`.
      required: [code, link]
      additionalProperties: false
      properties:
        channel: {$ref: "#/components/schemas/Channel"}
        room: {$ref: "#/components/schemas/Room"}
        code: {$ref: "#/components/schemas/Code"}
        link: {type: string, minLength: 1, maxLength: 4096, description: "Any text of up to 4,096 bytes."}
      oneOf:
        - required: [channel]
        - required: [room]
    SignedToken:
      type: object
      required: [token, expires]
      properties:
        token: {type: string}
        expires: {$ref: "#/components/schemas/Time"}
    Welcome:
      type: object
      required: [type, node, client, limits]
      properties:
        type: {type: string, const: welcome}
        node: {type: string}
        client: {$ref: "#/components/schemas/Client"}
        limits:
          type: object
          description: Those of a WebSocket.
          required: [message_bytes, channels, publish_per_s, signal_per_s]
          properties:
            message_bytes: {$ref: "#/components/schemas/Count"}
            channels: {$ref: "#/components/schemas/Count"}
            publish_per_s: {$ref: "#/components/schemas/Count"}
            signal_per_s: {$ref: "#/components/schemas/Count"}
        token_expires_in_s: {$ref: "#/components/schemas/Count"}
    Access:
      type: object
      required: [auth, sign_in]
      properties:
        auth: {type: boolean, description: False if the cluster ignores tokens.}
        sign_in: {type: string, enum: ["off", invitation, proxy], description: "With `proxy`, invitations work too."}
        anonymous: {type: string, enum: [none, read, write, admin], description: The right to the channel or room without a token.}
    Revocation:
      type: object
      description: The request, with its times in UTC.
      required: [until, copies]
      properties:
        sub: {$ref: "#/components/schemas/User"}
        jti: {type: string}
        before: {$ref: "#/components/schemas/Time"}
        until:
          $ref: "#/components/schemas/Time"
          description: Always the end of the year 9999.
        copies:
          $ref: "#/components/schemas/Count"
          description: Nodes that have stored it.

    Health:
      type: object
      required: [ok]
      properties:
        ok: {type: boolean, const: true}
    Readiness:
      type: object
      required: [ready, reasons]
      properties:
        ready: {type: boolean}
        reasons: {type: array, items: {type: string}}
        reason_codes:
          $ref: "#/components/schemas/ProblemCodes"
          description: One for each of `reasons`. Missing while the node is ready.
    ProblemCodes:
      type: array
      description: Stable codes, in the order of their texts. docs/reference/problems.md lists them, and later releases may add more.
      items:
        type: string
        examples: [starting, store_full, peer_down, disk_loss]
    Status:
      type: object
      description: The main fields. The others are for `inkmesh status` and the page `/mesh`.
      required: [node, epoch, cluster_id, nodes]
      additionalProperties: true
      properties:
        node: {type: string}
        epoch: {type: string, description: Changes with each start of the node.}
        cluster_id: {type: string, description: Random. Empty until all nodes of a new cluster have met.}
        nodes:
          type: array
          items:
            type: object
            required: [id, client]
            properties:
              id: {type: string}
              client: {type: string, description: "`host:port`, or a URL."}
        version: {type: string, description: The release.}
        ready: {type: boolean}
        reasons: {type: array, items: {type: string}, description: As in `/readyz`.}
        reason_codes: {$ref: "#/components/schemas/ProblemCodes"}
        problems: {type: array, items: {type: string}, description: "What is wrong, what it means for users, and what to do."}
        problem_codes: {$ref: "#/components/schemas/ProblemCodes"}
        problem_peers: {type: array, items: {type: string}, description: "For each problem, the id of the other node that it is about, or an empty string."}
        notes: {type: array, items: {type: string}}
        note_codes: {$ref: "#/components/schemas/ProblemCodes"}
        replicas: {$ref: "#/components/schemas/Count"}
        ack: {$ref: "#/components/schemas/Count"}
        full: {type: boolean}
        needs_resync: {type: boolean}
        connections: {$ref: "#/components/schemas/Count"}
        subscriptions: {$ref: "#/components/schemas/Count"}
        channels:
          $ref: "#/components/schemas/Count"
          description: In the node's store.
        peers:
          type: array
          items:
            type: object
            required: [id, state, lag_strokes]
            additionalProperties: true
            properties:
              id: {type: string}
              state: {type: string, examples: [up, down]}
              lag_strokes:
                $ref: "#/components/schemas/Count"
                description: Strokes that the peer has to store and has not confirmed.
        store:
          type: object
          required: [strokes, used_bytes, capacity_bytes]
          additionalProperties: true
          properties:
            strokes: {$ref: "#/components/schemas/Count"}
            used_bytes: {$ref: "#/components/schemas/Count"}
            capacity_bytes: {$ref: "#/components/schemas/Count"}
        verify: {$ref: "#/components/schemas/DiskCheck"}
    DiskCheck:
      type: object
      required: [running, asked, began, checked_bytes, all_bytes, whole, damaged, repaired, waiting, lost, node]
      properties:
        running: {type: boolean}
        asked: {type: boolean, description: An operator has asked for this pass.}
        began:
          $ref: "#/components/schemas/Timestamp"
          description: The start of the running pass, or 0.
        checked_bytes: {$ref: "#/components/schemas/Count"}
        all_bytes: {$ref: "#/components/schemas/Count"}
        whole:
          $ref: "#/components/schemas/Timestamp"
          description: The end of the last whole pass, or 0.
        damaged:
          $ref: "#/components/schemas/Count"
          description: Damaged records that the pass has found.
        repaired:
          $ref: "#/components/schemas/Count"
          description: Since the node started.
        waiting:
          $ref: "#/components/schemas/Count"
          description: Damaged strokes that wait for a copy from another node.
        partial: {type: boolean, description: More strokes may be damaged than `waiting` counts. The node scrubs again by itself.}
        lost:
          $ref: "#/components/schemas/Count"
          description: Strokes of which no node has a copy.
        node: {type: string}
