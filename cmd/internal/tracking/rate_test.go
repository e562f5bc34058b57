package tracking

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// ratedNights plays nights with one memory. A night has a digit for each run, which says how often it shows the bug. A
// word before a colon is the text of the ticket from then on. The result has "x" for a night that a rise fails.
func ratedNights(nights string, byAcceptFile bool) (result string) {
	const signature = "linear/stale-read"
	var known Known
	var reason string
	started := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for runs := range strings.FieldsSeq(nights) {
		if text, rest, ok := strings.Cut(runs, ":"); ok {
			reason, runs = text, rest
		}
		if reason != "" && !byAcceptFile {
			known.Tickets = []Ticket{{KnownBug: history.KnownBug{About: reason, Signatures: []string{signature}}}}
		}

		n := Night{Known: known}
		for _, digit := range runs {
			started = started.Add(time.Minute)
			run := Run{Example: Example{Job: "nightly"}, Server: "db@v1.0.0", Started: started, Judged: true}
			v := Violation{Signature: signature, Circumstances: []history.Circumstances{{Times: int(digit - '0')}}}
			switch {
			case digit == '0':
			case byAcceptFile && reason != "":
				v.Accepted = reason
				run.Accepted = []Violation{v}
			default:
				run.Violations = []Violation{v}
			}
			n.Runs = append(n.Runs, run)
		}

		rates, rises := n.Compare()
		n.Rates = rates
		if again, risesAgain := n.Compare(); len(risesAgain) != len(rises) || len(again) > 0 && again[0].Seen != rates[0].Seen {
			return "a second merge of the night changes its result"
		}
		known.Rates = rates
		result += map[bool]string{false: ".", true: "x"}[rises != nil]
	}
	return result
}

func TestATicketCoversTheRateThatWasSeen(t *testing.T) {
	const rare, flood = " 0000100000", " 1111111111"
	for name, tt := range map[string]struct{ nights, want string }{
		"the same rate":             {rare + " A:0010000000 0100000010 0000000000" + rare, "....."},
		"a flood":                   {rare + " A:0010000000" + flood + flood, "..xx"},
		"with the new ticket":       {rare + " A:1111111111", ".x"},
		"a flood that has ended":    {rare + " A:0010000000" + flood + rare + flood, "..x.x"},
		"accepted again":            {rare + " A:0010000000" + flood + " B:1111111111" + flood, "..x.."},
		"another text is no answer": {rare + " A:0010000000 B:1111111111", "..x"},
		"an old text is no answer":  {rare + " A:0010000000 B:0010000000" + flood + " A:1111111111", "...xx"},
		"before the ticket":         {rare + rare + flood + " A:1111111111", "...."},
		"a small suite":             {"1 A:0" + strings.Repeat(" 0", 18) + " 1 1 1 1", strings.Repeat(".", 23) + "x"},
		"more often in each run":    {flood + " A:1121111111 9999999911", "..x"},
		"one heavy run":             {flood + " A:1111111111 1111911111", "..."},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, tt.want, ratedNights(tt.nights, false))
			require.Equal(t, tt.want, ratedNights(tt.nights, true), "by an accept file")
		})
	}
	require.Equal(t, "..x", ratedNights("A:0000000000 0000000000"+flood, false), "a ticket for a bug that had not shown")
}

func TestAConstantRateSeldomFailsANight(t *testing.T) {
	const lives, nights = 40, 100
	random := rand.New(rand.NewPCG(1, 2))
	alarms := 0
	for life := range lives {
		share, runs := 0.02+0.4*random.Float64(), 1+life
		text := []byte("A:")
		for range nights {
			for range runs {
				times := 0
				for random.Float64() < share && times < 9 {
					times++
				}
				text = append(text, byte('0'+times))
			}
			text = append(text, ' ')
		}
		alarms += strings.Count(ratedNights(string(text), false), "x")
	}
	require.LessOrEqual(t, float64(alarms)/(lives*nights), 2*maxChance)
}
