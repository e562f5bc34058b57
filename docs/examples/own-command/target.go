package main

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"strings"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// canCount is the capability of targets whose clients are counters.
const canCount capability.Name = "counter"

// tally is the target. It needs only five methods.
type tally struct {
	program string
	flags   []string
}

func tallyEntry() target.Entry {
	return target.Entry{
		About: "a replicated counter", Installed: true,
		New: func(*flag.FlagSet) func(target.Config) (target.Target, error) {
			return func(c target.Config) (target.Target, error) {
				program, err := os.Executable()
				return &tally{program, c.Arguments("--")}, err
			}
		},
	}
}

func (t *tally) Ports() []string { return []string{"peer", "client"} }

func (t *tally) Can() []capability.Name { return []capability.Name{canCount} }

func (t *tally) Spec(p node.Placement) node.Spec {
	var own node.Member
	var others []string
	for _, m := range p.Members {
		if m.Name == p.Node {
			own = m
		} else {
			others = append(others, m.Addr["peer"])
		}
	}
	return node.Spec{Name: p.Node, DataDir: p.DataDir, Command: append([]string{
		t.program, "member", "--peer", own.Addr["peer"], "--client", own.Addr["client"], "--peers", strings.Join(others, ","),
		"--data", p.DataDir,
	}, t.flags...)}
}

func (t *tally) Ready(ctx context.Context, n node.Node) error {
	_, err := ask(ctx, "http://"+n.Addr("client")+"/sum")
	return err
}

func (t *tally) Dial(_ context.Context, n node.Node) (target.Client, error) {
	return &client{"http://" + n.Addr("client"), &http.Client{Transport: &http.Transport{}}}, nil
}

// client calls one member.
type client struct {
	base string
	http *http.Client
}

func (c *client) Close() error {
	c.http.CloseIdleConnections()
	return nil
}

func (c *client) add(ctx context.Context) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.base+"/add", nil)
	if err != nil {
		return err
	}
	response, err := target.DoHTTP(c.http, request) // its error says whether anything was sent
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d", response.StatusCode)
	}
	return nil
}

func (c *client) sum(ctx context.Context) (int64, error) { return ask(ctx, c.base+"/sum") }
