package doctor

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads"
)

// A sample is a write to a new key, and a read of the result. Workloads use other keys.
type sample struct {
	write, read operation
	// then are further operations on the key.
	then []operation
}

// kinds returns the kinds of data that the target has. There is at least one.
func (t *Trial) kinds() []capability.Name {
	all := []capability.Name{
		capability.KV, capability.Txn, capability.TxnRegister, capability.Set, capability.Bank, capability.Counter,
	}
	return slices.DeleteFunc(all, func(c capability.Name) bool { return !slices.Contains(t.Test.Target.Can(), c) })
}

// sample returns a new sample of one kind of data.
func (t *Trial) sample(kind capability.Name) sample {
	t.calls++
	key, number := fmt.Sprintf("trial.%d", t.calls), 1_000_000_000+t.calls
	switch kind {
	case capability.Txn:
		return sample{
			write: transaction(kind, "append", number, "1", "1"), read: transaction(kind, "r", number, "null", "[1]"),
		}
	case capability.TxnRegister:
		return sample{write: transaction(kind, "w", number, "1", "1"), read: transaction(kind, "r", number, "null", "1")}
	case capability.Set:
		return setSample(key)
	case capability.Bank:
		return bankSample(number)
	case capability.Counter:
		return counterSample(number)
	}
	s := sample{write: writing(key), read: reading("read", key, "value 1", "the request and the value of read")}
	s.then = append(s.then, reading("read of a missing key", "trial.0", absent, "absent or absent_if of read"))
	if slices.Contains(t.Test.Target.Can(), capability.CAS) {
		s.then = append(s.then, swapping(key, "7", "8", mismatch), swapping(key, "1", "2", succeeded))
	}
	if slices.Contains(t.Test.Target.Can(), capability.Delete) {
		s.then = append(s.then,
			deleting("delete", key), reading("read of the deleted key", key, absent, "the request of delete"),
			deleting("delete of a missing key", key))
	}
	return s
}

func deleting(what, key string) operation {
	return operation{what, succeeded, "the request and the outcomes of delete",
		func(ctx context.Context, c target.Client) (string, error) {
			return succeeded, c.(workloads.Deleter).Delete(ctx, key)
		}}
}

func writing(key string) operation {
	return operation{"write 1", succeeded, "the request and the outcomes of write",
		func(ctx context.Context, c target.Client) (string, error) {
			_, err := c.(workloads.KV).Write(ctx, key, "1")
			return succeeded, err
		}}
}

func reading(what, key, want, hint string) operation {
	return operation{what, want, hint, func(ctx context.Context, c target.Client) (string, error) {
		value, _, err := c.(workloads.KV).Read(ctx, key)
		if value == nil {
			return absent, err
		}
		return fmt.Sprintf("value %.100s", *value), err
	}}
}

func swapping(key, old, value, want string) operation {
	return operation{fmt.Sprintf("cas %s to %s", old, value), want, "the request and the outcomes of cas",
		func(ctx context.Context, c target.Client) (string, error) {
			_, err := c.(workloads.KV).CompareAndSet(ctx, key, old, value)
			return succeeded, err
		}}
}

// transaction returns a transaction of one operation, whose value must come back as result.
func transaction(kind capability.Name, f string, key int, value, result string) operation {
	text := func(value string) string { return fmt.Sprintf("[[%q,%d,%s]]", f, key, value) }
	return operation{"txn " + f, text(result), "the driver's answer, or the workload in the field maelstrom",
		func(ctx context.Context, c target.Client) (string, error) {
			transact := c.(workloads.TransactingClient).Transact
			if r, ok := c.(workloads.RegisterTransactingClient); ok && kind == capability.TxnRegister {
				transact = r.TransactRegisters
			}
			answer, _, err := transact(ctx, text(value))
			if err != nil {
				return "", err
			}
			compact, err := json.Marshal(json.RawMessage(answer))
			return fmt.Sprintf("%.200s", compact), err
		}}
}

// ofDriver returns an operation that only a driver has. Its result is compared as text.
func ofDriver[C any](call, want string, do func(context.Context, C) (any, error)) operation {
	return operation{call, want, "the driver's answer to " + call,
		func(ctx context.Context, c target.Client) (string, error) {
			result, err := do(ctx, c.(C))
			return fmt.Sprintf("%.200s", fmt.Sprint(result)), err
		}}
}

func setSample(key string) sample {
	return sample{
		write: ofDriver("add", succeeded, func(ctx context.Context, c workloads.SetClient) (any, error) {
			_, err := c.Add(ctx, key, "1")
			return succeeded, err
		}),
		read: ofDriver("elements", "[1]", func(ctx context.Context, c workloads.SetClient) (any, error) {
			elements, _, err := c.Elements(ctx, key)
			return elements, err
		}),
	}
}

func counterSample(counter int) sample {
	add := ofDriver("increment", succeeded, func(ctx context.Context, c workloads.Counter) (any, error) {
		_, err := c.Increment(ctx, counter, 2)
		return succeeded, err
	})
	count := func(want string) operation {
		return ofDriver("count", want, func(ctx context.Context, c workloads.Counter) (any, error) {
			n, _, err := c.Count(ctx, counter)
			return n, err
		})
	}
	return sample{add, count("2"), []operation{add, count("4")}}
}

func bankSample(bank int) sample {
	open := ofDriver("open", succeeded, func(ctx context.Context, c workloads.Banker) (any, error) {
		_, err := c.OpenAccounts(ctx, bank, 2, 5)
		return succeeded, err
	})
	transfer := func(want string) operation {
		return ofDriver("transfer", want, func(ctx context.Context, c workloads.Banker) (any, error) {
			_, err := c.Transfer(ctx, bank, 0, 1, 3)
			return succeeded, err
		})
	}
	balances := func(want string) operation {
		return ofDriver("balances", want, func(ctx context.Context, c workloads.Banker) (any, error) {
			all, _, err := c.Balances(ctx, bank)
			text, _ := json.Marshal(all) // numbers always marshal
			return string(text), err
		})
	}
	return sample{open, balances(`{"0":5,"1":5}`), []operation{
		transfer(succeeded), transfer(mismatch), open, balances(`{"0":2,"1":8}`),
	}}
}
