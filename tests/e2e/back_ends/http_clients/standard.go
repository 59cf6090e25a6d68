// A back end on net/http, for http_clients.test.mjs.
package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
)

type page struct {
	Cursor         map[string]int64
	More, Complete bool
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func call(method, target string, body io.Reader) (answer page) {
	request := must(http.NewRequest(method, os.Args[1]+target, body))
	request.Header.Set("Authorization", "Bearer "+os.Getenv("INKMESH_TOKEN"))
	response := must(http.DefaultClient.Do(request))
	defer response.Body.Close()
	text := must(io.ReadAll(response.Body))
	if response.StatusCode >= 300 || json.Unmarshal(text, &answer) != nil {
		log.Fatalf("%s: %s %s", target, response.Status, text)
	}
	fmt.Printf("%s\n", text)
	return answer
}

func readPages(path string, cursor map[string]int64, query url.Values) {
	for last := (page{Cursor: cursor}); last.More || !last.Complete; {
		query.Set("cursor", string(must(json.Marshal(last.Cursor))))
		last = call("GET", path+"?"+query.Encode(), nil)
	}
}

func main() {
	name := os.Args[2]
	stroke := func(op int) io.Reader {
		return bytes.NewReader(must(json.Marshal(map[string]any{"client": name, "op": op, "data": "墨"})))
	}
	now := call("GET", "/changes?cursor=now&prefix="+name, nil).Cursor
	call("POST", "/channels/"+name+"/strokes", stroke(1))
	call("POST", "/channels/"+name+"/strokes", bufio.NewReader(stroke(2))) // other readers and files are sent in chunks
	call("POST", "/documents/"+url.PathEscape(name+" plan/ä"), must(os.Open(os.Args[3])))
	readPages("/channels/long/strokes", map[string]int64{}, url.Values{})
	readPages("/changes", now, url.Values{"prefix": {name}, "limit": {"1"}})
	call("GET", "/documents?"+url.Values{"prefix": {name + " plan/"}}.Encode(), nil)
}
