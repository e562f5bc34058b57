package etcd

import "github.com/sunder-dev/sunder/harness/history"

// hazards are the settings with which etcd gives up a guarantee.
var hazards = []history.Hazard{{
	Setting: "unsafe-no-fsync", Value: "true", NeedsPowerLoss: true,
	Reason: "a power failure loses votes and acknowledged writes, and can corrupt the database",
}}
