// Command store is a naive replicated store. The first member is the primary, and the others forward calls to it and
// keep copies. With -reads=local, each member answers reads from its own copy, which is a bug.
package main

import (
	"bufio"
	"bytes"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

var calls = http.Client{Timeout: time.Second}

type store struct {
	members []string // their addresses; the first is the primary
	self    string
	local   bool

	mu     sync.Mutex
	values map[string]string
	log    *os.File // one line per write
}

func open(path string) (*store, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	s := &store{values: map[string]string{}, log: f}
	for lines := bufio.NewScanner(f); lines.Scan(); {
		if key, value, ok := strings.Cut(lines.Text(), " "); ok {
			s.values[key] = value
		}
	}
	return s, nil
}

func (s *store) set(key, value string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := fmt.Fprintln(s.log, key, value); err != nil {
		return err
	}
	s.values[key] = value
	return nil
}

// ServeHTTP serves GET and PUT of /KEY, and PUT of /KEY?copy, with which the primary replicates.
func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	key := strings.TrimPrefix(r.URL.Path, "/")
	body, err := io.ReadAll(r.Body)
	first := s.self == s.members[0]
	switch {
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
	case r.Method == http.MethodGet && (first || s.local):
		s.mu.Lock()
		value, ok := s.values[key]
		s.mu.Unlock()
		if !ok {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = io.WriteString(w, value)
	case !first && r.URL.RawQuery != "copy":
		s.pass(w, r, body)
	default:
		if err := s.set(key, string(body)); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		if first {
			for _, other := range s.members[1:] {
				go send(http.MethodPut, "http://"+other+"/"+key+"?copy", body)
			}
		}
	}
}

// pass forwards a call to the primary. Without a response, the outcome is unknown.
func (s *store) pass(w http.ResponseWriter, r *http.Request, body []byte) {
	status, answer := send(r.Method, "http://"+s.members[0]+r.URL.Path, body)
	w.WriteHeader(status)
	_, _ = w.Write(answer)
}

func send(method, url string, body []byte) (status int, answer []byte) {
	request, err := http.NewRequest(method, url, bytes.NewReader(body))
	if err != nil {
		return http.StatusBadRequest, nil
	}
	response, err := calls.Do(request)
	if err != nil {
		return http.StatusGatewayTimeout, nil
	}
	defer response.Body.Close()
	if answer, err = io.ReadAll(response.Body); err != nil {
		return http.StatusGatewayTimeout, nil
	}
	return response.StatusCode, answer
}

func main() {
	members := flag.String("members", "", "where all members listen, the first with the data, separated by commas")
	self := flag.String("listen", "", "where this one listens")
	data := flag.String("data", ".", "directory of its data")
	reads := flag.String("reads", "first", "who answers reads: the first member, or each from its copy (local)")
	flag.Parse()
	s, err := open(filepath.Join(*data, "log"))
	if err != nil {
		log.Fatal(err)
	}
	s.members, s.self, s.local = strings.Split(*members, ","), *self, *reads == "local"
	log.Fatal(http.ListenAndServe(*self, s))
}
