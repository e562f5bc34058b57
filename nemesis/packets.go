package nemesis

import (
	"fmt"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// These faults affect a fraction of the packets on the links of nodes. TCP hides them, so a server sees only occasional
// delays. UDP traffic, such as gossip, is really lost, duplicated or reordered.
var (
	loss = linkFamily("loss", Family{
		About: "drop packets at random", Variants: lossVariants, amount: shareAmount,
		Deeds: fault.ActionKinds{"lose": share("lose a share of packets", capability.LinkLoss, lossy,
			func(s float64) node.Impairment { return node.Impairment{Loss: s} })},
	}, shares)
	reorder = linkFamily("reorder", Family{
		About: "reorder packets", Variants: shareVariants, amount: shareAmount, Rare: true,
		Deeds: fault.ActionKinds{"reorder": share("reorder a share of packets", capability.LinkReorder, garbled,
			func(s float64) node.Impairment { return node.Impairment{Reorder: s} })},
	}, shares)
	duplicate = linkFamily("duplicate", Family{
		About: "duplicate packets", Variants: shareVariants, amount: shareAmount, Rare: true,
		Deeds: fault.ActionKinds{"duplicate": share("duplicate a share of packets", capability.LinkDuplicate, garbled,
			func(s float64) node.Impairment { return node.Impairment{Duplicate: s} })},
	}, shares)
	corrupt = linkFamily("corrupt", Family{
		About: "flip bits in packets", Variants: shareVariants, amount: shareAmount, Rare: true,
		Deeds: fault.ActionKinds{"corrupt": share("flip a bit in a share of packets", capability.LinkCorrupt, lossy,
			func(s float64) node.Impairment { return node.Impairment{Corrupt: s} })},
	}, shares)
)

// The variants say how many packets are affected.
var (
	shareVariants = []string{"some", "half"}
	lossVariants  = append(shareVariants, "most")
	shares        = map[string]shareSettings{"some": {0.1}, "half": {0.5}, "most": {0.8}}
)

type shareSettings struct {
	Share float64 `json:"share"` // the fraction of packets, between 0 and 1
}

// share returns a fault action that affects a fraction of packets.
func share(
	about string, need capability.Name, impact func([]node.Link) history.Impact,
	how func(share float64) node.Impairment,
) fault.ActionKind {
	return linkAction(about, need, impact, func(s shareSettings) (node.Impairment, error) {
		if s.Share <= 0 || s.Share >= 1 {
			return node.Impairment{}, fmt.Errorf("share must be above 0 and below 1, got %v", s.Share)
		}
		return how(s.Share), nil
	})
}

func lossy(links []node.Link) history.Impact   { return history.Impact{Lossy: links} }
func garbled(links []node.Link) history.Impact { return history.Impact{Garbled: links} }

// rate limits the bandwidth of the links of nodes. Excess traffic is queued.
var rate = linkFamily("rate", Family{
	About: "limit the bandwidth of links", Variants: []string{"slow", "crawl"}, amount: rateAmount, Rare: true,
	// The links count as lossy, because queued traffic may arrive too late.
	Deeds: fault.ActionKinds{"narrow": linkAction("limit the bandwidth, in bytes per second", capability.LinkRate, lossy,
		func(s rateSettings) (i node.Impairment, err error) {
			if s.BytesPerS < minRate {
				return i, fmt.Errorf("the rate must be at least %d bytes/s to keep connections alive, got %d",
					minRate, s.BytesPerS)
			}
			return node.Impairment{Rate: s.BytesPerS}, nil
		})},
}, rates)

var rates = map[string]rateSettings{"slow": {256 << 10}, "crawl": {32 << 10}}

// minRate is the minimum bandwidth in bytes per second. At this rate, a 1,500-byte packet takes 1.5 seconds.
const minRate = 1000

type rateSettings struct {
	BytesPerS int64 `json:"bytes_per_s"` // the bandwidth of each link, at least 1000
}
