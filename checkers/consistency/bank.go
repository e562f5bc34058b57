package consistency

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// bank checks Jepsen's invariant of a bank: every read has the same total, and no negative balance. That holds under
// snapshot isolation, however stale the reads are, and so does the rule of [idleAccounts]. If the history says how a
// bank was opened, a read must also have all accounts, and the balances of a final read must follow from the transfers.
type bank struct {
	checking.Options
	model string
}

// modelOverdraft allows negative balances, like Jepsen's :negative-balances?.
const modelOverdraft = "overdraft"

const (
	// votingReads is how many of a bank's first reads decide its total, if the history does not state it. The choice
	// affects only which read is blamed: the first may be skewed, and most may come after a lost update.
	votingReads  = 15
	maxAccounts  = 1 << 16
	bankBytes    = 512
	flowBytes    = 32
	accountBytes = 64
)

type bankState struct {
	terms   *history.Bank // nil if the history does not state them
	total   int64
	votes   []history.Call // the first reads, if the total is not stated
	first   int            // the first read
	witness int            // a read with the right total, if possible the latest
	last    []byte         // the answer of the latest read that had accounts
	flows   []flow         // by account; nil unless the bank has terms and a final read
	settled time.Duration  // the start of the first final read, if there are flows
}

// flow is what transfers have done to an account by the first final read.
type flow struct{ certain, possible change }

type bankCheck struct {
	audit
	budget    *budget.Budget
	fresh     *freshness
	overdraft bool
	initial   *int64
	banks     []*bankState   // by key; nil for one without a read
	idle      []idleAccounts // by key

	reads, transfers, reconciled int
	// moved says that two reads of some bank differ, and inferred that some total is not stated.
	moved, inferred bool
}

func (k bank) Check(ctx context.Context, h *history.History) checking.Result {
	return checkutil.Limited(ctx, k.Options, h, k.check)
}

func (k bank) check(b *budget.Budget, h *history.History) checking.Result {
	initial, err := initialAmount(k.Options)
	if err != nil {
		return checking.Unknownf("%v", err)
	}
	c := &bankCheck{
		audit: newAudit(h, "bank", "Total of all accounts"), budget: b, fresh: freshnessOf(h, ""),
		overdraft: k.model == modelOverdraft, initial: initial, banks: make([]*bankState, h.KeyIDs()),
		idle: make([]idleAccounts, h.KeyIDs()),
	}
	for _, pass := range []func(history.Call) error{c.survey, c.checkCall} {
		for call := range checkutil.Budgeted(b, 0, h.Calls()) {
			if err := pass(call); err != nil {
				return c.result(unreadable(h, fmt.Errorf("event %d: %w", call.Index(), err)))
			}
		}
	}
	if !c.moved {
		return c.result(checking.Unknownf("no read saw a balance change, in %s and %s: use a longer run",
			prose.Count(c.reads, "read"), prose.Count(c.transfers, "acknowledged transfer")).
			Because(checking.TestedTooLittle))
	}
	tally, unknown := c.fresh.tally(h, "transfer", "bank")
	if unknown != nil {
		return c.result(*unknown)
	}
	covered := c.transfers - tally.Excused[excuse.UnreadWrite.Name]
	r := tally.Passf("the total is constant in %s, over %s",
		prose.Count(c.reads, "read"), prose.Count(covered, "acknowledged transfer"))
	if c.reconciled > 0 {
		r.Why += fmt.Sprintf("; the final balances of %s follow from the transfers", prose.Count(c.reconciled, "bank"))
	}
	if c.inferred {
		r.Why += "; the opening total is not recorded, and --initial can give it"
	}
	return c.result(r)
}

// survey learns from a transfer or a successful read what to expect of its bank.
func (c *bankCheck) survey(call history.Call) (err error) {
	switch {
	case call.F() == "transfer":
		c.budget.Reserve(accountBytes * c.idle[call.KeyID()].note(call))
		return nil
	case call.F() != "read":
		return fmt.Errorf("the checker bank has no operation %s, only transfer and read", prose.Quote(call.F()))
	case call.Kind() != history.OK:
		return nil
	}
	s := c.banks[call.KeyID()]
	if s == nil {
		if s, err = c.open(call); err != nil {
			return err
		}
		c.banks[call.KeyID()], s.first = s, call.Index()
	}
	switch {
	case s.terms == nil && c.initial == nil && len(s.votes) < votingReads:
		s.votes, c.inferred = append(s.votes, call), true
	case s.terms != nil && s.flows == nil && c.fresh.isFinal(call):
		c.budget.Reserve(flowBytes * s.terms.Accounts)
		s.flows = make([]flow, s.terms.Accounts)
		s.settled = call.Begin()
		c.reconciled++
	}
	return nil
}

func (c *bankCheck) open(read history.Call) (*bankState, error) {
	c.budget.Reserve(bankBytes)
	asked := read.Asked().Text()
	if len(asked) == 0 || string(asked) == "null" {
		return &bankState{witness: noCall, total: *cmp.Or(c.initial, new(int64))}, nil
	}
	terms, err := history.Strictly[history.Bank](asked, "accounts", "balance")
	switch {
	case err != nil:
		return nil, fmt.Errorf("the read of a bank: %w", err)
	case c.initial != nil:
		return nil, errors.New("--initial does not apply, because the history states the total")
	case terms.Accounts < 1 || terms.Accounts > maxAccounts || terms.Balance < 0 || terms.Balance > maxAmount/maxAccounts:
		return nil, fmt.Errorf("a bank cannot have %d accounts of %d each", terms.Accounts, terms.Balance)
	}
	return &bankState{witness: noCall, terms: &terms, total: int64(terms.Accounts) * terms.Balance}, nil
}

// elect takes the commonest total of the first reads as the right one.
func (s *bankState) elect() {
	counts, most := map[int64]int{}, 0
	for _, read := range s.votes {
		b, err := balancesOf(read.Answer().Text())
		if err != nil || b.missing || b.garbled { // the check of this read reports it
			continue
		}
		counts[b.total]++
		if counts[b.total] > most {
			s.total, s.witness, most = b.total, read.Index(), counts[b.total]
		}
	}
	s.votes = nil
}

func (c *bankCheck) checkCall(call history.Call) error {
	s := c.banks[call.KeyID()]
	switch {
	case call.F() == "transfer":
		return c.book(s, call)
	case call.Kind() == history.OK:
		return c.checkRead(s, call)
	}
	return nil
}

// book adds a transfer to the flows of its accounts.
func (c *bankCheck) book(s *bankState, call history.Call) error {
	if call.Kind() == history.OK {
		c.transfers++
	}
	if s == nil || s.flows == nil || call.Kind() == history.Fail {
		return nil
	}
	t := history.Transfer{From: -1, To: -1}
	if json.Unmarshal(call.Asked().Text(), &t) != nil || min(t.From, t.To) < 0 || max(t.From, t.To) >= len(s.flows) ||
		t.Amount < 1 || t.Amount > math.MaxInt32 {
		return fmt.Errorf("%s is not a transfer between accounts of its bank", prose.Quote(string(call.Asked().Text())))
	}
	s.flows[t.From].possible.down -= t.Amount
	s.flows[t.To].possible.up += t.Amount
	if call.End() < s.settled {
		s.flows[t.From].certain.down -= t.Amount
		s.flows[t.To].certain.up += t.Amount
	}
	return nil
}

func (c *bankCheck) checkRead(s *bankState, read history.Call) error {
	if s.votes != nil {
		s.elect()
	}
	text := read.Answer().Text()
	b, err := balancesOf(text)
	switch {
	case err != nil:
		return err
	case b.garbled && s.terms == nil: // another tool may use decimal fractions
		return errAmount
	}
	c.reads++
	c.budget.Step(b.accounts)
	if b == (balances{}) && s.terms != nil && !c.fresh.required(read) {
		return nil // a snapshot from before the bank was opened
	}
	c.moved = c.moved || s.last != nil && !bytes.Equal(s.last, text)
	s.last = text
	anomaly, how := c.judge(s, read, b)
	c.plot(read, b.total, anomaly != "")
	switch anomaly {
	case "":
		s.witness = read.Index()
	case checking.WrongBalance: // it may have been wrong at any time since
		c.report(anomaly, read, s.first, how)
	default:
		c.report(anomaly, read, s.witness, how)
	}
	return nil
}

// judge returns the anomaly of a read, or "".
func (c *bankCheck) judge(s *bankState, read history.Call, b balances) (anomaly, how string) {
	switch {
	case b.missing || b.garbled:
		return checking.WrongAccounts, "found an account without a valid balance"
	case s.terms != nil && b.accounts != s.terms.Accounts:
		return checking.WrongAccounts,
			fmt.Sprintf("found %s instead of %d", prose.Count(b.accounts, "account"), s.terms.Accounts)
	case b.total != s.total:
		return checking.WrongTotal, fmt.Sprintf("found a total of %d instead of %d", b.total, s.total)
	case b.lowest < 0 && !c.overdraft && s.terms == nil:
		return checking.NegativeBalance,
			fmt.Sprintf("found a balance of %d; if the test allows that, use --checker bank:%s", b.lowest, modelOverdraft)
	case b.lowest < 0 && !c.overdraft && !s.terms.Overdraft:
		return checking.NegativeBalance, fmt.Sprintf("found a balance of %d", b.lowest)
	case s.flows != nil && c.fresh.isFinal(read):
		if anomaly, how := s.reconcile(read); anomaly != "" {
			return anomaly, how
		}
	}
	if how := c.idle[read.KeyID()].check(read); how != "" {
		return checking.WrongAccounts, how
	}
	return "", ""
}

// reconcile compares a final read with the transfers. One that is lost or repeated as a whole keeps the total.
func (s *bankState) reconcile(read history.Call) (anomaly, how string) {
	var found map[int]json.RawMessage
	_ = json.Unmarshal(read.Answer().Text(), &found) // it then lacks an account
	for account, f := range s.flows {
		legal := boundsAfter(s.terms.Balance, f.certain, f.possible)
		switch balance, ok := amountOf(history.ValueOf(found[account])); {
		case !ok:
			return checking.WrongAccounts, fmt.Sprintf("did not find account %d", account)
		case !legal.has(balance):
			return checking.WrongBalance,
				fmt.Sprintf("found %d in account %d, but the transfers leave %v there", balance, account, legal)
		}
	}
	return "", ""
}
