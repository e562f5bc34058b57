package scheduler

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
)

// A fault does not start if its effect could not be observed, or if it would mask another fault's.
func TestFaultConflicts(t *testing.T) {
	v := fault.View{Nodes: node.Names(3), Up: node.Names(3)}
	link := node.Link{From: "n1", To: "n2"}.Both()
	cut := fault.Fault{Family: "partition", Nodes: []string{"n1"}, Deeds: []fault.Action{{Kind: "cut", Links: link}}}
	late := fault.Fault{Family: "delay", Nodes: []string{"n2"}, Deeds: []fault.Action{{Kind: "delay", With: []byte(`{"by":"1s"}`), Links: link}}}
	narrow := fault.Fault{Family: "rate", Nodes: []string{"n1"}, Deeds: []fault.Action{{Kind: "narrow", With: []byte(`{"bytes_per_s":5000}`), Links: link}}}
	wider := fault.Fault{Family: "delay", Deeds: []fault.Action{{
		Kind: "delay", With: []byte(`{"by":"1s"}`), Links: append(node.Link{From: "n1", To: "n3"}.Both(), link...),
	}}}
	stall := fault.Fault{Family: "hold-connection", Deeds: []fault.Action{{Kind: "hold-connection", Links: link}}}
	kill, pause := *plainFault("kill", []string{"n2"}), *plainFault("pause", []string{"n2"})
	unplug := *plainFault("unplug", []string{"n1"})
	for _, c := range []struct {
		what                    string
		there                   fault.Active
		f                       fault.Fault
		races, unseen, hopeless bool
	}{
		{what: "a delay of what is cut", there: fault.Active{Fault: cut}, f: late, unseen: true},
		{what: "a delay of more than is cut", there: fault.Active{Fault: cut}, f: wider},
		{what: "a delay of what is unplugged", there: fault.Active{Fault: unplug}, f: late, unseen: true},
		{what: "a delay of what is narrow", there: fault.Active{Fault: narrow}, f: late, unseen: true},
		{what: "a delay of what is stalled", there: fault.Active{Fault: stall}, f: late, unseen: true},
		{what: "a delay of more than is being stalled", there: fault.Active{Fault: stall, Changing: true}, f: wider},
		{what: "a narrow link that is late", there: fault.Active{Fault: late}, f: narrow},
		{what: "a cut of what is late", there: fault.Active{Fault: late}, f: cut},
		{what: "a cut of what is becoming late", there: fault.Active{Fault: late, Changing: true}, f: cut, unseen: true},
		{what: "a cut of some of that", there: fault.Active{Fault: wider, Changing: true}, f: cut},
		{
			what: "a delay while another is measured", there: fault.Active{Fault: wider, Changing: true}, f: late,
			races: true,
		},
		{what: "a pause of the killed", there: fault.Active{Fault: kill, Changing: true}, f: pause, races: true},
		{what: "a pause of what another kill hits", there: fault.Active{Fault: unplug, Changing: true}, f: pause},
		{what: "a network that goes while its links are cut", there: fault.Active{Fault: cut, Changing: true}, f: unplug, races: true},
		{what: "a cut while a network goes", there: fault.Active{Fault: unplug, Changing: true}, f: cut, races: true, unseen: true},
		{what: "the same once more", there: fault.Active{Fault: kill}, f: kill, hopeless: true},
	} {
		t.Run(c.what, func(t *testing.T) {
			v := v
			v.Active = []fault.Active{c.there}
			require.Equal(t, c.races, builtIn().races(v, &c.f))
			require.Equal(t, c.unseen, !builtIn().observable(v, &c.f))
			require.Equal(t, c.hopeless, redundant(v, &c.f))
		})
	}
}

// keepsQuorum is false if a fault leaves no quorum, or none that clients can reach.
func TestQuorate(t *testing.T) {
	v := fault.View{Nodes: node.Names(3), Up: node.Names(3)}
	s := newSwarm(builtIn())
	require.True(t, s.keepsQuorum(v, plainFault("kill", []string{"n1"})))
	require.False(t, s.keepsQuorum(v, plainFault("kill", []string{"n1", "n2"})))
	stranded := &fault.Fault{Family: "clients", Deeds: []fault.Action{{
		Kind: "strand", Nodes: []string{"n2", "n3"}, With: []byte(`{"lost":"both"}`),
	}}}
	require.True(t, s.keepsQuorum(v, stranded))
	v.Active = []fault.Active{{Fault: *plainFault("kill", []string{"n1"})}}
	require.False(t, s.keepsQuorum(v, stranded))
}
