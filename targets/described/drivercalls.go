package described

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads"
)

var _ interface {
	workloads.Banker
	workloads.Counter
	workloads.Deleter
	workloads.KV
	workloads.RegisterTransactingClient
	workloads.SetClient
	workloads.TransactingClient
} = (*driverProcess)(nil)

// perform makes a call of an operation that the driver may lack, and decodes its value into result, unless that is nil.
func (p *driverProcess) perform(ctx context.Context, operation string, call driverCall, result any) error {
	if !p.of.understands(operation) { // nothing was sent
		return fmt.Errorf("the driver does not understand %s: %w", operation, target.ErrNotApplied)
	}
	reply, err := p.ask(ctx, call)
	switch {
	case err != nil || result == nil:
		return err
	case reply.Value == nil || string(reply.Value) == "null":
		return fmt.Errorf("the driver answered %s without a value", call.Op)
	case json.Unmarshal(reply.Value, result) != nil:
		return fmt.Errorf("the driver answered %s with the invalid value %s", call.Op, shortened(reply.Value))
	}
	return nil
}

func (p *driverProcess) Read(ctx context.Context, key string) (*string, history.Stamp, error) {
	reply, err := p.ask(ctx, driverCall{Op: opRead, Key: key})
	if err != nil {
		return nil, history.Stamp{}, err
	}
	if reply.Value == nil {
		return nil, history.Stamp{}, errors.New("the driver answered a read without a value; use null for an absent key")
	}
	value, err := jsonAt([]byte(`{"value":`+string(reply.Value)+`}`), "value")
	if value != nil {
		value = normalize(*value)
	}
	return value, history.Stamp{}, err
}

func (p *driverProcess) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	_, err := p.ask(ctx, driverCall{Op: opWrite, Key: key, Value: &value})
	return history.Stamp{}, err
}

func (p *driverProcess) CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error) {
	return history.Stamp{}, p.perform(ctx, opCAS, driverCall{Op: opCAS, Key: key, Value: &value, Old: &old}, nil)
}

func (p *driverProcess) Delete(ctx context.Context, key string) error {
	return p.perform(ctx, opDelete, driverCall{Op: opDelete, Key: key}, nil)
}

func (p *driverProcess) Transact(ctx context.Context, txn string) (string, history.Stamp, error) {
	return p.transact(ctx, "lists", txn)
}

func (p *driverProcess) TransactRegisters(ctx context.Context, txn string) (string, history.Stamp, error) {
	return p.transact(ctx, "registers", txn)
}

func (p *driverProcess) transact(ctx context.Context, data, txn string) (string, history.Stamp, error) {
	var done json.RawMessage
	err := p.perform(ctx, opTxn, driverCall{Op: opTxn, Data: data, Txn: json.RawMessage(txn)}, &done)
	return string(done), history.Stamp{}, err
}

func (p *driverProcess) Add(ctx context.Context, set, element string) (history.Stamp, error) {
	return history.Stamp{}, p.perform(ctx, opSet, driverCall{Op: opAdd, Key: set, Value: &element}, nil)
}

func (p *driverProcess) Elements(ctx context.Context, set string) (elements []string, _ history.Stamp, err error) {
	var found []json.RawMessage
	err = p.perform(ctx, opSet, driverCall{Op: opElements, Key: set}, &found)
	for _, text := range found {
		element := string(text) // a null is left for the checker to report
		if value := normalize(element); value != nil {
			element = *value
		}
		elements = append(elements, element)
	}
	return elements, history.Stamp{}, err
}

func bankKey(bank int) string { return "bank-" + strconv.Itoa(bank) }

func (p *driverProcess) OpenAccounts(ctx context.Context, bank, accounts int, balance int64) (history.Stamp, error) {
	call := driverCall{Op: opOpen, Key: bankKey(bank), Accounts: accounts, Amount: &balance}
	return history.Stamp{}, p.perform(ctx, opBank, call, nil)
}

func (p *driverProcess) Transfer(ctx context.Context, bank, from, to int, amount int64) (history.Stamp, error) {
	call := driverCall{Op: opTransfer, Key: bankKey(bank), From: &from, To: &to, Amount: &amount}
	return history.Stamp{}, p.perform(ctx, opBank, call, nil)
}

func (p *driverProcess) Balances(ctx context.Context, bank int) (balances map[int]int64, _ history.Stamp, err error) {
	err = p.perform(ctx, opBank, driverCall{Op: opBalances, Key: bankKey(bank)}, &balances)
	return balances, history.Stamp{}, err
}

func counterKey(counter int) string { return "counter-" + strconv.Itoa(counter) }

func (p *driverProcess) Increment(ctx context.Context, counter int, amount int64) (history.Stamp, error) {
	call := driverCall{Op: opIncrement, Key: counterKey(counter), Amount: &amount}
	return history.Stamp{}, p.perform(ctx, opCounter, call, nil)
}

func (p *driverProcess) Count(ctx context.Context, counter int) (count int64, _ history.Stamp, err error) {
	err = p.perform(ctx, opCounter, driverCall{Op: opCount, Key: counterKey(counter)}, &count)
	return count, history.Stamp{}, err
}
