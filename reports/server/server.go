// Package server implements 'sunder serve', which serves a directory of runs on loopback.
package server

import (
	"archive/zip"
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
)

// Server serves a directory of runs: the index, the reports, live progress, parts of histories, and zip archives. It
// writes nothing. For a cluster that 'sunder up' keeps running, it also has a page that injects faults.
type Server struct {
	Dir string
	// Interactive returns the controls of a run's live cluster, given the name of its directory. It may be nil.
	Interactive func(run string) Interactive
	// Token authorizes fault injection, and the requests of other users. If it is empty, neither is possible.
	Token string
	// Interval is how often live progress is sent; 0 means every second.
	Interval time.Duration
}

// Handler returns the server's handler. It answers only requests for a loopback host name, which prevents DNS rebinding
// attacks.
func (s Server) Handler() (http.Handler, error) {
	root, err := os.OpenRoot(s.Dir) // prevents path traversal
	if err != nil {
		return nil, err
	}
	if s.Interactive == nil {
		s.Interactive = func(string) Interactive { return noLiveCluster{} }
	}
	mux := http.NewServeMux()
	s.handle(mux)
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		_, _ = io.WriteString(w, livePage)
	})
	// rendered fresh, ignoring the file on disk
	mux.HandleFunc("GET /index.html", func(w http.ResponseWriter, _ *http.Request) {
		var page bytes.Buffer
		if stored, ok := memoryPage(root); ok {
			w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'")
			page.Write(stored)
		} else if err := index.Draw(s.Dir, &page); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		_, _ = page.WriteTo(w)
	})
	mux.HandleFunc("GET /api/live", s.live)
	mux.HandleFunc("GET /api/runs/{run}/events", func(w http.ResponseWriter, r *http.Request) { events(root.FS(), w, r) })
	mux.HandleFunc("GET /api/runs/{run}/zip", func(w http.ResponseWriter, r *http.Request) { archive(root.FS(), w, r) })
	mux.Handle("GET /", harmless(http.FileServerFS(root.FS())))
	return loopbackOnly(s.ownerOnly(mux)), nil
}

// memoryPage returns the page of a directory that remembers nights. It is always current, and lists no runs.
func memoryPage(root *os.Root) (page []byte, ok bool) {
	_, stateErr := root.Stat("memory.json")
	page, err := root.ReadFile(reports.IndexFile)
	return page, stateErr == nil && err == nil
}

// harmless stops browsers from running scripts in files that sunder did not write, such as a target's logs and data.
func harmless(files http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		dir, name := path.Split(r.URL.Path)
		target := strings.Contains(dir, "/logs/") || strings.Contains(dir, "/data/")
		if name == reports.PorcupineFile && !target {
			// The page is drawn by its script, which the sandbox keeps from this server's API.
			w.Header().Set("Content-Security-Policy",
				"sandbox allow-scripts; default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'")
		} else if page := name == "" || name == reports.HTMLFile; !page || target {
			w.Header().Set("Content-Security-Policy", "sandbox; default-src 'none'")
			if kind := "text/plain; charset=utf-8"; name != "" {
				if !target && path.Ext(name) == ".json" {
					kind = "application/json"
				}
				w.Header().Set("Content-Type", kind)
			}
		}
		files.ServeHTTP(w, r)
	})
}

func loopbackOnly(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host, _, err := net.SplitHostPort(r.Host)
		if err != nil {
			host = r.Host
		}
		if ip := net.ParseIP(strings.Trim(host, "[]")); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
			http.Error(w, "this server answers to loopback names only", http.StatusForbidden)
			return
		}
		w.Header().Set("X-Content-Type-Options", "nosniff")
		next.ServeHTTP(w, r)
	})
}

// progress is the state of a run in progress.
type progress struct {
	Run    string  `json:"run"`
	At     float64 `json:"at"` // seconds since the start of the run
	Phase  string  `json:"phase"`
	OK     int     `json:"ok"`
	Fail   int     `json:"fail"`
	Info   int     `json:"info"`
	Faults int     `json:"faults"`
	// Number is the place of the run among the Total runs of its suite, from 1. Both are 0 for other runs.
	Number int `json:"number,omitempty"`
	Total  int `json:"total,omitempty"`
	// Interactive is set if the cluster accepts manual faults.
	Interactive bool `json:"by_hand,omitempty"`
	// Found describes the first violation, if any.
	Found string `json:"found,omitempty"`

	file   os.FileInfo
	offset int64
}

// live sends the progress of all runs that are under way, as server-sent events, until the client disconnects.
func (s Server) live(w http.ResponseWriter, r *http.Request) {
	flush := http.NewResponseController(w)
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	interval := s.Interval
	if interval == 0 {
		interval = time.Second
	}
	tick := time.NewTicker(interval)
	defer tick.Stop()
	known := make(map[string]*progress)
	for {
		list := s.underWay(r.Context(), known)
		b, err := json.Marshal(list)
		if err != nil {
			return
		}
		if _, err := fmt.Fprintf(w, "data: %s\n\n", b); err != nil || flush.Flush() != nil {
			return
		}
		select {
		case <-r.Context().Done():
			return
		case <-tick.C:
		}
	}
}

// underWay returns the progress of all runs without results, including those of suites. It continues reading each
// history where it last stopped.
func (s Server) underWay(ctx context.Context, known map[string]*progress) []*progress {
	list := []*progress{}
	var look func(below string, suites bool)
	look = func(below string, suites bool) {
		entries, _ := os.ReadDir(filepath.Join(s.Dir, below)) // skip unreadable directories
		var here []*progress
		for _, e := range entries {
			name := filepath.Join(below, e.Name())
			switch dir := filepath.Join(s.Dir, name); {
			case !e.IsDir(): // runs/latest is a link to one of the others
			case suites && exists(filepath.Join(dir, reports.SuiteFile)):
				look(name, false)
			case !exists(filepath.Join(dir, reports.ResultsFile)):
				if known[name] == nil {
					known[name] = &progress{Run: filepath.ToSlash(name)}
				}
				if known[name].readOn(filepath.Join(dir, history.File)) == nil {
					asking, done := context.WithTimeout(ctx, liveStateTimeout)
					_, err := s.Interactive(known[name].Run).State(asking)
					done()
					known[name].Interactive = err == nil
					here = append(here, known[name])
				}
			}
		}
		if len(here) > 0 {
			suite, _ := reports.ReadSuite(filepath.Join(s.Dir, below)) // without one, the runs get no numbers
			numberRuns(here, suite)
		}
		list = append(list, here...)
	}
	look("", true)
	return list
}

// numberRuns gives the runs in progress the places after the finished test cases of their suite.
func numberRuns(runs []*progress, s reports.Suite) {
	s.Outcomes = slices.DeleteFunc(s.Outcomes, func(o reports.Outcome) bool { return o.ID == "" })
	total := len(s.Outcomes)
	next := total - s.Count(reports.NotRun) + 1

	for _, p := range runs {
		abandoned := s.Done || slices.Contains(s.OtherDirs, path.Base(p.Run))
		if !abandoned && next <= total {
			p.Number = next
			p.Total = total
			next++
		}
	}
}

// liveStateTimeout limits the wait for a live cluster's state, so that it does not delay the other runs' progress.
const liveStateTimeout = 500 * time.Millisecond

// readOn counts the events appended since the last call. It fails if the history is missing or has stopped growing.
func (p *progress) readOn(path string) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() || time.Since(info.ModTime()) > reports.Silence {
		return errEnded
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if !os.SameFile(info, p.file) { // a run replaces its history once, before the first call
		p.file = info
		p.offset = 0
	}
	if _, err := f.Seek(p.offset, io.SeekStart); err != nil {
		return err
	}
	text, err := io.ReadAll(io.LimitReader(f, 64<<20))
	if err != nil {
		return err
	}
	end := bytes.LastIndexByte(text, '\n') + 1
	p.offset += int64(end)
	for line := range bytes.Lines(text[:end]) {
		var e struct {
			At      int64
			Process int
			Kind, F string
			Value   json.RawMessage
		}
		if json.Unmarshal(line, &e) != nil {
			continue
		}
		p.At = time.Duration(e.At).Seconds()
		switch {
		case e.Process == history.Controller && e.F == history.FPhase:
			_ = json.Unmarshal(e.Value, &p.Phase) // keep the old phase if it is malformed
		case e.Process == history.Controller && e.F == history.FFinding && p.Found == "":
			var f history.Finding
			if json.Unmarshal(e.Value, &f) == nil {
				p.Found = fmt.Sprintf("a violation at %.1f s (%s): %s", f.At.Seconds(), f.Checker, f.Why)
			}
		case e.Process == history.Nemesis && e.Kind == "invoke" && e.F != history.FHeal:
			p.Faults++
		case e.Process < 0:
		case e.Kind == "ok":
			p.OK++
		case e.Kind == "fail":
			p.Fail++
		case e.Kind == "info":
			p.Info++
		}
	}
	return nil
}

// maxEvents limits the events in one response.
const maxEvents = 10_000

// events serves part of a run's history, selected by ?from= and ?to= (seconds), ?key=, ?process= and ?limit=.
func events(runs fs.FS, w http.ResponseWriter, r *http.Request) {
	number := func(name string, otherwise float64) (float64, error) {
		text := r.URL.Query().Get(name)
		if text == "" {
			return otherwise, nil
		}
		v, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return 0, fmt.Errorf("%s: %q is not a number", name, text)
		}
		return v, nil
	}
	from, err1 := number("from", 0)
	to, err2 := number("to", 1e9)
	limit, err3 := number("limit", maxEvents)
	if err := errors.Join(err1, err2, err3); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	h, err := historyOf(runs, r.PathValue("run"))
	if err != nil {
		http.Error(w, err.Error(), http.StatusNotFound)
		return
	}
	key, process := r.URL.Query().Get("key"), r.URL.Query().Get("process")
	w.Header().Set("Content-Type", "application/x-ndjson")
	n := 0
	for e := range h.Events() {
		at := e.At.Seconds()
		if at < from || key != "" && e.Key != key || process != "" && strconv.Itoa(e.Process) != process {
			continue
		}
		if at > to || n >= min(int(limit), maxEvents) {
			return
		}
		n++
		if _, err := w.Write(e.Line()); err != nil {
			return
		}
	}
}

func historyOf(runs fs.FS, run string) (*history.History, error) {
	for _, name := range history.Files() {
		if info, err := fs.Stat(runs, run+"/"+name); err != nil || !info.Mode().IsRegular() {
			continue
		}
		f, err := runs.Open(run + "/" + name)
		if err != nil {
			continue
		}
		defer f.Close()
		h, _, err := history.Read(f, run+"/"+name)
		return h, err
	}
	return nil, fmt.Errorf("there is no run %q with a history", run)
}

// archive sends a run's directory as a zip.
func archive(runs fs.FS, w http.ResponseWriter, r *http.Request) {
	run := r.PathValue("run")
	if info, err := fs.Stat(runs, run); err != nil || !info.IsDir() || run == "." {
		http.Error(w, "there is no such run", http.StatusNotFound)
		return
	}
	w.Header().Set("Content-Type", "application/zip")
	w.Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename="%s.zip"`, strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' || r == '"' || r == '\\' || r == '/' {
			return '-'
		}
		return r
	}, run)))
	z := zip.NewWriter(w)
	err := fs.WalkDir(runs, run, func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err // skip symbolic links and sockets
		}
		from, err := runs.Open(name)
		if err != nil {
			return err
		}
		defer from.Close()
		to, err := z.Create(strings.TrimPrefix(name, run+"/"))
		if err == nil {
			_, err = io.Copy(to, from)
		}
		return err
	})
	if errors.Join(err, z.Close()) != nil {
		panic(http.ErrAbortHandler) // so that a partial archive does not look complete
	}
}

// livePage shows the runs in progress above the index.
//
//go:embed live.html
var livePage string

// errEnded means that a history has stopped growing.
var errEnded = errors.New("the run has ended")

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
