// Package refusal has the nftables rules by which a cut link refuses connections. All fleets with such rules share them.
package refusal
