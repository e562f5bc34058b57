package harness_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/workloads"
)

// restorable is an in-memory cluster whose snapshot has the registers that its workload uses.
type restorable struct {
	*harnesstest.Fake
	keys    []string
	saveErr error
	// damage, if set, changes a snapshot while it is restored.
	damage   func(values map[string]*string)
	restored atomic.Pointer[map[string]*string]
	disks    atomic.Int64
}

var _ target.Restorable = (*restorable)(nil)

func (*restorable) RestoreTools() []programs.Recipe { return nil }
func (*restorable) DataDir(string) string           { return "" }

func (r *restorable) Save(ctx context.Context, n node.Node, w io.Writer) error {
	client, err := r.Dial(ctx, n)
	if err != nil {
		return err
	}
	defer client.Close()
	values := map[string]*string{}
	for _, key := range r.keys {
		if values[key], _, err = client.(workloads.KV).Read(ctx, key); err != nil {
			return err
		}
	}
	return errors.Join(r.saveErr, json.NewEncoder(w).Encode(values))
}

func (r *restorable) RestoreDisk(context.Context, string, node.Placement) error {
	r.disks.Add(1)
	return nil
}

func (r *restorable) RestoreCluster(_ context.Context, snapshot string, _ node.Node) error {
	var values map[string]*string
	text, err := os.ReadFile(snapshot)
	if err := errors.Join(err, json.Unmarshal(text, &values)); err != nil {
		return err
	}
	if r.damage != nil {
		r.damage(values)
	}
	r.restored.Store(&values)
	return nil
}

func (r *restorable) Dial(ctx context.Context, n node.Node) (target.Client, error) {
	if values := r.restored.Load(); values != nil {
		return snapshotClient{values: *values}, nil
	}
	return r.Fake.Dial(ctx, n)
}

type snapshotClient struct {
	workloads.KV
	values map[string]*string
}

func (snapshotClient) Close() error { return nil }
func (c snapshotClient) Read(_ context.Context, key string) (*string, history.Stamp, error) {
	return c.values[key], history.Stamp{}, nil
}

func TestRestore(t *testing.T) {
	for name, c := range map[string]struct {
		system *restorable
		disks  int
		want   checking.Verdict
		memory uint64
	}{
		"faithful":    {&restorable{}, 5, checking.Valid, 0},
		"shortened":   {&restorable{}, 5, checking.Valid, 48 << 10},
		"empty":       {&restorable{damage: func(values map[string]*string) { clear(values) }}, 5, checking.Invalid, 0},
		"never saved": {&restorable{saveErr: io.ErrShortWrite}, 0, checking.Unknown, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				system := c.system
				system.Fake = harnesstest.New(harnesstest.Mistakes{})
				test := newTest(t, system.Fake, "none")
				test.Target, test.Fleet, test.Restore, test.Rate = system, system, true, 20
				test.MemoryLimit = c.memory
				test.About.Checkers = []string{"restore"}
				for _, call := range test.Workload.(workload.Enumerable).ReadAll(1000) {
					system.keys = append(system.keys, call.Key)
				}
				h, results, err := run(t, t.Context(), test)
				require.NoError(t, err)
				require.Equal(t, c.memory > 0, h.End() < test.TimeLimit*2/3)
				require.Equal(t, c.want, results["restore"].Verdict, results["restore"].Why)
				require.EqualValues(t, c.disks, system.disks.Load())
			})
		})
	}
}
