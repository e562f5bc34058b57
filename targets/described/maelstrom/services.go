package maelstrom

import (
	"context"
	"io"
	"net/http"
	"sync"
)

// serveHub takes over a connection of the services' hub. It sends the program's requests, and routes the replies.
func (b *bridge) serveHub(w http.ResponseWriter, r *http.Request) {
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	var replies sync.WaitGroup
	defer replies.Wait()
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	context.AfterFunc(ctx, func() { conn.Close() })
	replies.Go(func() {
		defer cancel()
		_ = b.routeAll(buffered) // the hub connects again
	})
	for _, err = io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\n\r\n"); err == nil; {
		select {
		case <-ctx.Done():
			return
		case text := <-b.services.lines:
			b.services.markTaken(text)
			_, err = conn.Write(text)
		}
	}
}
