package targettest

import (
	"context"
	"errors"
	"fmt"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads"
)

// transactions checks that several keys are read atomically, and written only if none has changed since.
func transactions(ctx context.Context, t target.Target, cluster *cluster.Cluster) (err error) {
	c, err := t.Dial(ctx, cluster.Node("n1"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	if system, ok := c.(workloads.TransactingClient); ok {
		return transacts(ctx, system)
	}
	store, ok := c.(workloads.Transactor)
	if !ok {
		return fmt.Errorf("the target declares transactions, but its client %T does not implement them", c)
	}
	keys := []string{"t1", "t2", "t3"}
	nothing, _, err := store.ReadAll(ctx, keys)
	if err != nil {
		return err
	}
	if _, err := store.WriteAll(ctx, nothing, map[string]string{"t1": "a", "t2": "b"}); err != nil {
		return err
	}
	held, _, err := store.ReadAll(ctx, keys)
	if err != nil {
		return err
	}
	if len(held) != 3 || held[0].Value != "a" || held[1].Value != "b" || held[2].Mod != 0 || held[1].Mod == 0 {
		return fmt.Errorf("after two of three keys were set, %+v was read", held)
	}
	var refusal target.Refusal
	for text, set := range map[string]map[string]string{
		"a changed key": {"t1": "c"}, "an unchanged key": {"t3": "c"},
	} {
		if _, err := store.WriteAll(ctx, nothing, set); !errors.As(err, &refusal) || refusal.Reason != history.Conflict {
			return fmt.Errorf("a write of %s after a stale read must be refused, got %w", text, err)
		}
	}
	if _, err := store.WriteAll(ctx, held, map[string]string{"t1": "c", "t3": "d"}); err != nil {
		return err
	}
	held, _, err = store.ReadAll(ctx, keys)
	if err == nil && (held[0].Value != "c" || held[1].Value != "b" || held[2].Value != "d") {
		err = fmt.Errorf("after two transactions, and two that were refused, %+v was read", held)
	}
	return err
}

// transacts checks that a system with native transactions executes them atomically and in order.
func transacts(ctx context.Context, c workloads.TransactingClient) error {
	for _, one := range []struct{ txn, want string }{
		{`[["append",1,7],["r",1,null],["append",1,8]]`, `[["append",1,7],["r",1,[7]],["append",1,8]]`},
		{`[["r",1,null],["r",2,null]]`, `[["r",1,[7,8]],["r",2,null]]`},
	} {
		done, _, err := c.Transact(ctx, one.txn)
		if err != nil {
			return err
		}
		if done != one.want {
			return fmt.Errorf("%s was answered with %s, and not with %s", one.txn, done, one.want)
		}
	}
	return nil
}
