package server

import (
	"crypto/subtle"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
)

// tokenCookie carries the token of a browser that cannot be recognized as the owner's.
const tokenCookie = "sunder-token"

// tokenPage turns the token of the printed address into the cookie. A browser does not send that part of an address.
const tokenPage = `<!doctype html>
<title>sunder</title>
<p>These results belong to another user. Open the address that 'sunder serve' printed, with its token.</p>
<script>
const token = new URLSearchParams(location.hash.slice(1)).get('token');
const cookie = '` + tokenCookie + `=' + encodeURIComponent(token);
if (token && !document.cookie.includes(cookie)) {
  document.cookie = cookie + '; path=/; SameSite=Strict';
  if (document.cookie.includes(cookie)) location.reload();
}
</script>
`

// ownerOnly refuses the requests of other users of the machine, who may have no right to read the files. It passes
// those of root, and those that have the token.
func (s Server) ownerOnly(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token := r.Header.Get(tokenHeader)
		if cookie, err := r.Cookie(tokenCookie); err == nil && token == "" {
			token = cookie.Value
		}
		if s.isToken(token) || isFromOwner(r) {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, tokenPage)
	})
}

func (s Server) isToken(text string) bool {
	return s.Token != "" && subtle.ConstantTimeCompare([]byte(text), []byte(s.Token)) == 1
}

// isFromOwner reports whether the kernel says that the client's socket belongs to this process's user, or to root.
func isFromOwner(r *http.Request) bool {
	server, overTCP := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	client, err := netip.ParseAddrPort(r.RemoteAddr)
	if !overTCP || err != nil {
		return false
	}
	uid, known := userOf(net.TCPAddrFromAddrPort(client), server)
	return known && (uid == os.Geteuid() || uid == 0)
}
