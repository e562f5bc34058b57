// Package refusal has the nftables rules by which a cut link refuses connections. The fleets share them.
package refusal
