// Copies all drawings and documents of a cluster into a folder, and keeps the copies exact. It may be killed at any moment.
// docs/apps/back_ends.md has the rules that it follows. With auth, INKMESH_TOKEN has a token with admin on *.
//
//	go run mirror.go FOLDER http://127.0.0.1:8081 http://127.0.0.1:8082
//
// ID.json has the strokes of a drawing, and ID.yjs a document. state.json stands for two tables of your database.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// The version of a drawing or document without strokes.
const emptyVersion = "0000000000000000"

var errDeleted = errors.New("it was deleted")

type cluster struct {
	nodes   []string
	current int
}

// The token goes neither to proxies of the environment nor to the target of a redirect.
var client = &http.Client{
	Transport:     &http.Transport{ResponseHeaderTimeout: 20 * time.Second},
	Timeout:       2 * time.Minute,
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

func getAt(address string) ([]byte, http.Header, error) {
	request, err := http.NewRequest("GET", address, nil)
	if err != nil {
		return nil, nil, err
	}
	if token := os.Getenv("INKMESH_TOKEN"); token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode == http.StatusGone {
		err = errDeleted
	} else if response.StatusCode != http.StatusOK {
		err = fmt.Errorf("status %d: %.300q", response.StatusCode, body)
	}
	return body, response.Header, err
}

func (c *cluster) next() { c.current = (c.current + 1) % len(c.nodes) }

// Asks one node after the other, until read accepts an answer.
func (c *cluster) get(target string, read func([]byte, http.Header) error) error {
	var failure error
	for range c.nodes {
		body, header, err := getAt(strings.TrimRight(c.nodes[c.current], "/") + target)
		if err == nil {
			err = read(body, header)
		}
		if err == nil || err == errDeleted {
			return err
		}
		failure = err
		c.next()
	}
	return failure
}

func (c *cluster) history(channel string) (content []byte, version string, err error) {
	strokes := []json.RawMessage{}
	for cursor, more := "{}", true; more && err == nil; {
		err = c.get("/channels/"+channel+"/strokes?cursor="+url.QueryEscape(cursor), func(body []byte, _ http.Header) error {
			var page struct {
				Strokes        []json.RawMessage
				Cursor         json.RawMessage
				Version        string
				More, Complete bool
			}
			if err := json.Unmarshal(body, &page); err != nil {
				return err
			}
			if !page.More && !page.Complete {
				return errors.New("the history is incomplete")
			}
			strokes, cursor, version, more = append(strokes, page.Strokes...), string(page.Cursor), page.Version, page.More
			return nil
		})
	}
	if err == nil {
		content, err = json.Marshal(strokes)
	}
	return content, version, err
}

func (c *cluster) document(channel string) (content []byte, version string, err error) {
	// The channel is "yjs:" and the room, percent-encoded with ":" in place of "%".
	room := strings.ReplaceAll(strings.TrimPrefix(channel, "yjs:"), ":", "%")
	err = c.get("/documents/"+room, func(body []byte, header http.Header) error {
		if header.Get("Inkmesh-Complete") != "true" {
			return errors.New("the document is incomplete")
		}
		content, version = body, strings.Trim(strings.TrimPrefix(header.Get("ETag"), "W/"), `"`)
		return nil
	})
	return content, version, err
}

type row struct {
	Channel       string
	Version       string // of the last read
	Work, Deleted bool
	pause         time.Duration // after the last failure
	retryAt       time.Time
}

type mirror struct {
	Cursor  json.RawMessage
	Rows    map[string]*row // by file name
	folder  string
	cluster cluster
	changed bool
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Replaces a file at once and durably, or removes it if content is nil.
func (m *mirror) write(name string, content []byte) {
	if content != nil {
		file, err := os.Create(filepath.Join(m.folder, "new"))
		check(err)
		_, err = file.Write(content)
		check(err)
		check(file.Sync())
		check(file.Close())
		check(os.Rename(file.Name(), filepath.Join(m.folder, name)))
	} else if err := os.Remove(filepath.Join(m.folder, name)); !errors.Is(err, fs.ErrNotExist) {
		check(err)
	}
	folder, err := os.Open(m.folder)
	check(err)
	check(folder.Sync())
	check(folder.Close())
}

func (m *mirror) commit() {
	if m.changed {
		state, err := json.Marshal(m)
		check(err)
		m.write("state.json", state)
		m.changed = false
	}
}

func (m *mirror) row(name string) *row {
	if m.Rows[name] == nil {
		m.Rows[name] = &row{}
	}
	return m.Rows[name]
}

// Rule 1: the entries of a page, as work, and its cursor are stored together.
func (m *mirror) takePage() (more bool) {
	var page struct {
		Changes []struct {
			ID, Channel, Version string
			Room                 json.RawMessage // only documents have it, perhaps as null
			Deleted              bool
		}
		Cursor                json.RawMessage
		More, Complete, Reset bool
	}
	read := func(body []byte, _ http.Header) error { return json.Unmarshal(body, &page) }
	if err := m.cluster.get("/changes?cursor="+url.QueryEscape(string(m.Cursor)), read); err != nil {
		log.Printf("could not read the feed: %v", err)
		return false
	}
	if page.Reset { // The cluster may have lost strokes and deletions. A large mirror would read only the rows that differ from the lists.
		for _, r := range m.Rows {
			r.Deleted, r.Work = false, r.Channel != ""
		}
	}
	for _, entry := range page.Changes {
		name := entry.ID + ".json"
		if entry.Room != nil {
			name = entry.ID + ".yjs"
		}
		if entry.Deleted { // Rule 4: final until a reset. A drawing and a document can have the same id.
			for _, r := range []*row{m.row(entry.ID + ".json"), m.row(entry.ID + ".yjs")} {
				r.Deleted, r.Work = true, r.Channel != ""
			}
		} else if entry.Room != nil && strings.HasPrefix(entry.Channel, "yjs:::") {
			log.Printf("%s is left out: the name of its room is too long for the feed", entry.Channel)
		} else if r := m.row(name); !r.Deleted && r.Version != entry.Version { // Rule 2
			r.Channel, r.Work = entry.Channel, true
		}
	}
	m.changed = page.Reset || len(page.Changes) > 0 || string(m.Cursor) != string(page.Cursor)
	m.Cursor = page.Cursor
	m.commit()
	if !page.Complete {
		m.cluster.next() // this node may be cut off
	}
	return page.More
}

// Rule 3: the work is done when a read is complete. No entry arrives during the read, because there is one goroutine.
func (m *mirror) copy(name string, r *row) error {
	read := m.cluster.history
	if strings.HasSuffix(name, ".yjs") {
		read = m.cluster.document
	}
	var content []byte
	version, err := "", errDeleted
	if !r.Deleted {
		content, version, err = read(r.Channel)
	}
	if err != nil && err != errDeleted {
		return err
	}
	if err == errDeleted || version == emptyVersion {
		content, version = nil, ""
	}
	m.write(name, content)
	*r = row{Channel: r.Channel, Version: version, Deleted: err == errDeleted}
	m.changed = true
	return nil
}

// Works for about 2 s, in the random order of the map. A row that fails waits, so it holds up neither the others nor the feed.
func (m *mirror) work() (more bool) {
	defer m.commit()
	began := time.Now()
	for name, r := range m.Rows {
		if !r.Work || time.Now().Before(r.retryAt) {
			continue
		}
		if time.Since(began) > 2*time.Second {
			return true
		}
		if err := m.copy(name, r); err != nil {
			log.Printf("could not copy %s: %v", r.Channel, err)
			if r.pause < 2*time.Minute {
				r.pause = 2*r.pause + time.Second
			}
			r.retryAt = time.Now().Add(r.pause)
		}
	}
	return false
}

func main() {
	if len(os.Args) < 3 {
		log.Fatal("usage: mirror FOLDER NODE_URL...")
	}
	m := mirror{Cursor: []byte("{}"), Rows: map[string]*row{}, folder: os.Args[1], cluster: cluster{nodes: os.Args[2:]}}
	check(os.MkdirAll(m.folder, 0o700))
	if state, err := os.ReadFile(filepath.Join(m.folder, "state.json")); !errors.Is(err, fs.ErrNotExist) {
		check(err)
		check(json.Unmarshal(state, &m))
	}
	for {
		if moreEntries, moreWork := m.takePage(), m.work(); !moreEntries && !moreWork {
			time.Sleep(time.Second)
		}
	}
}
