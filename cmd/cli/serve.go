package cli

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/interactive"
	"github.com/sunder-dev/sunder/reports/server"
)

func newServeCommand() *cobra.Command {
	var port int
	cmd := &cobra.Command{
		Use:   "serve [DIR]",
		Short: "Serve reports and live progress to a browser",
		Long: `Serve a directory of runs (default runs) on 127.0.0.1: the index, the reports,
and the progress of running tests. If 'sunder up' is running, open the printed
address with its token to inject faults by clicking links and nodes.

Other users of this machine see nothing without that token. Except on Linux, you
need it too: open the printed address, or send it in the header X-Sunder-Token.

Routes for programs:
  /api/runs/RUN/events?from=12.4&to=13.1&key=r1.0   up to 10,000 JSON lines
  /api/runs/RUN/zip                                 the run as an archive
  /api/live                                         server-sent events`,
		Example: `  sunder serve
  sunder serve runs/suite-20261122T010203-nightly --port 8080`,
		Args: cmdline.Arguments(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir := sunder.DefaultOut
			if len(args) > 0 {
				dir = args[0]
			}
			token := rand.Text()
			handler, err := server.Server{
				Dir: dir, Token: token,
				Interactive: func(run string) server.Interactive {
					return remoteCluster{interactive.Remote{Dir: filepath.Join(dir, run)}}
				},
			}.Handler()
			if err != nil {
				return cmdline.Usage(cmd, err)
			}
			var listen net.ListenConfig
			l, err := listen.Listen(cmd.Context(), "tcp", fmt.Sprintf("127.0.0.1:%d", port))
			if err != nil {
				return cmdline.Usage(cmd, err)
			}
			server := &http.Server{
				Handler: handler, ReadHeaderTimeout: 10 * time.Second,
				BaseContext: func(net.Listener) context.Context { return cmd.Context() }, // end event streams on shutdown
			}
			stop := context.AfterFunc(cmd.Context(), func() { _ = server.Close() })
			defer stop()
			fmt.Fprintf(cmd.OutOrStdout(), "http://%s/#token=%s\n", l.Addr(), token)
			if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
				return err
			}
			return nil
		},
	}
	cmd.Flags().IntVar(&port, "port", 0, "port to listen on (default a free one)")
	return cmd
}

// remoteCluster connects the server to a cluster that 'sunder up' keeps running.
type remoteCluster struct{ interactive.Remote }

// State implements [server.Interactive].
func (h remoteCluster) State(ctx context.Context) (json.RawMessage, error) {
	s, err := h.Remote.State(ctx)
	if errors.Is(err, interactive.ErrNotUp) {
		err = fmt.Errorf("%w: %w", server.ErrNobody, err)
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(s)
}
