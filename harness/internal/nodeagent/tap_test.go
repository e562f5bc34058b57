package nodeagent

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/wait"
)

// tapRig is a tap on made-up agents. It records the output, with times in milliseconds since its creation.
type tapRig struct {
	Tap
	origin  time.Time
	sources []Source
	events  []string
}

func newTapRig(ahead time.Duration) *tapRig {
	r := &tapRig{origin: time.Now()}
	r.Tap = Tap{Sources: func() []Source { return r.sources }, Ahead: ahead, Output: r}
	return r
}

// at returns what the agents' clock shows at a time.
func (r *tapRig) at(ms time.Duration) int64 {
	return r.origin.Add(r.Ahead + ms*time.Millisecond).UnixNano()
}

func (r *tapRig) packet(ms time.Duration, text string) []Packet {
	return []Packet{{r.at(ms), []byte(text)}}
}

// add adds an agent that gives one report in each round, and then fails.
func (r *tapRig) add(member int, reports ...Activity) {
	r.sources = append(r.sources, Source{member, func(context.Context) (a Activity, err error) {
		if len(reports) == 0 {
			return a, io.EOF
		}
		a, reports = reports[0], reports[1:]
		return a, nil
	}})
}

// next returns the output of one round.
func (r *tapRig) next(t *testing.T) []string {
	r.events = nil
	require.NoError(t, r.round(t.Context()))
	return r.events
}

func (r *tapRig) note(at time.Time, what string) {
	r.events = append(r.events, fmt.Sprint(at.Sub(r.origin).Milliseconds(), " ", what))
}

func (r *tapRig) Started(member int, at time.Time)      { r.note(at, fmt.Sprint("start ", member)) }
func (r *tapRig) Synced(member int, _, ended time.Time) { r.note(ended, fmt.Sprint("sync ", member)) }
func (r *tapRig) Packet(at time.Time, ip []byte)        { r.note(at, string(ip)) }
func (r *tapRig) Lost(why string)                       { r.events = append(r.events, why) }

var offsets = []time.Duration{0, 5 * time.Hour, -7 * time.Hour}

func TestAPacketWaitsForItsCauses(t *testing.T) {
	for _, ahead := range offsets {
		synctest.Test(t, func(t *testing.T) {
			r := newTapRig(ahead)
			r.add(0,
				Activity{Until: r.at(3), Packets: slices.Concat(r.packet(1, "early"), r.packet(7, "answer"))},
				Activity{Until: r.at(9), Syncs: [][2]int64{{r.at(5), r.at(6)}}})
			r.add(1,
				Activity{Until: r.at(2)},
				Activity{Until: r.at(9), Starts: []int64{r.at(3)}, Packets: r.packet(4, "request")})
			r.add(1, Activity{Until: r.at(2)}, Activity{Until: r.at(9), Starts: []int64{r.at(2)}})
			r.add(2, Activity{Until: r.at(8)}, Activity{Until: r.at(9)})
			require.Equal(t, []string{"1 early"}, r.next(t))
			require.Equal(t, []string{"6 sync 0", "2 start 1", "3 start 1", "4 request", "7 answer"}, r.next(t))
		})
	}
}

func TestPacketsWaitForAnAgentThatJoinsDuringARound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newTapRig(0)
		r.add(0, Activity{Until: r.at(3), Packets: r.packet(2, "request")}, Activity{Until: r.at(4)})
		join := sync.OnceFunc(func() { r.add(0, Activity{Until: r.at(4), Starts: []int64{r.at(1)}}) })
		r.Sources = func() []Source {
			defer join()
			return r.sources
		}
		require.Empty(t, r.next(t))
		require.Equal(t, []string{"1 start 0", "2 request"}, r.next(t))
	})
}

func TestADriftingClockIsALoss(t *testing.T) {
	for _, sign := range []time.Duration{1, -1} {
		synctest.Test(t, func(t *testing.T) {
			r := newTapRig(3 * time.Hour)
			r.add(0, Activity{Until: r.at(sign * 15)}, Activity{Until: r.at(sign * 30), Packets: r.packet(-40, "late")})
			require.Empty(t, r.next(t))
			require.Equal(t, []string{"the engine's clock moved against this machine's", "-40 late"}, r.next(t))
		})
	}
}

func TestTheEndsOfATap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newTapRig(0)
		r.add(0, Activity{Until: r.at(2), Packets: r.packet(1, "last"), Lost: "a full ring"})
		ended, end := context.WithCancel(t.Context())
		end()
		r.Run(ended)
		require.Equal(t, []string{"a full ring", "1 last"}, r.events)
		r.Run(t.Context())
		require.Equal(t, []string{"packets could not be read: EOF"}, r.events[2:])
	})
}

func TestATapWaitsForAStalledAgent(t *testing.T) {
	for stall, want := range map[time.Duration]string{
		time.Minute: "1 late", time.Hour: "packets could not be read: context canceled",
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newTapRig(0)
			packets := r.packet(1, "late")
			r.sources = []Source{{0, func(ctx context.Context) (a Activity, err error) {
				if !wait.Sleep(ctx, time.Until(r.origin.Add(stall))) {
					return a, ctx.Err()
				}
				a.Until, a.Packets, packets = time.Now().UnixNano(), packets, nil
				return a, nil
			}}}
			run, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			r.Run(run)
			require.Equal(t, []string{want}, r.events)
		})
	}
}

func TestClockOffset(t *testing.T) {
	for _, ahead := range offsets {
		synctest.Test(t, func(t *testing.T) { // the delays are simulated
			there, back := time.Millisecond, time.Second
			got, err := ClockOffset(func() (int64, error) {
				there, back = back, there // no single reading is good
				time.Sleep(there)
				defer time.Sleep(back * 3)
				return time.Now().Add(ahead).UnixNano(), nil
			})
			require.NoError(t, err)
			require.LessOrEqual(t, (got - ahead).Abs(), min(ahead.Abs(), time.Millisecond), "a shared clock is exact")
		})
	}
	_, err := ClockOffset(func() (int64, error) { return 0, io.EOF })
	require.ErrorIs(t, err, io.EOF)
}
