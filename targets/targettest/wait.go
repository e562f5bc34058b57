package targettest

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads"
)

// waits checks that a blocking read wakes when another client changes the key, and times out otherwise.
func waits(ctx context.Context, t target.Target, cluster *cluster.Cluster) (err error) {
	dial := func() (target.Client, error) { return t.Dial(ctx, cluster.Node("n1")) }
	waiting, err := dial()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, waiting.Close()) }()
	writing, err := dial()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, writing.Close()) }()
	reader, isKV := waiting.(workloads.KV)
	waiter, waits := waiting.(workloads.Waiter)
	writer, _ := writing.(workloads.KV)
	if !isKV || !waits {
		return fmt.Errorf("the target declares blocking reads, but its client %T does not implement them", waiting)
	}
	if _, err := writer.Write(ctx, "awaited", "1"); err != nil {
		return err
	}
	_, known, err := reader.Read(ctx, "awaited")
	if err != nil {
		return err
	}
	const short = 300 * time.Millisecond
	began := time.Now()
	woken, err := waiter.Await(ctx, "awaited", known.Version, short)
	if err != nil {
		return err
	}
	if elapsed := time.Since(began); elapsed < short || woken {
		return fmt.Errorf("a client was woken (%t) after %s by a key that did not change", woken, elapsed)
	}
	written := make(chan error, 1)
	go func() {
		_, err := writer.Write(ctx, "awaited", "2")
		written <- err
	}()
	began = time.Now()
	woken, err = waiter.Await(ctx, "awaited", known.Version, patience)
	if err := errors.Join(err, <-written); err != nil {
		return err
	}
	if elapsed := time.Since(began); elapsed >= patience || !woken {
		return fmt.Errorf("a client was woken (%t) after %s by a key that was set meanwhile", woken, elapsed)
	}
	value, now, err := reader.Read(ctx, "awaited")
	if err == nil && (value == nil || *value != "2" || now.Version <= known.Version) {
		err = fmt.Errorf("after a key was set to 2, %v was read, at %v after %v", value, now, known)
	}
	return err
}
