package etcd

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// storeBugs returns the bugs that are planted in the store of keys and leases.
func storeBugs() []target.Bug {
	return []target.Bug{
		{
			Name: "etcd-compact-newest", Layer: "store", Source: "etcd-io/etcd#18089",
			About: "compaction drops the write at exactly the compaction revision", Property: "log or kv or state",
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/kvstore_compaction.go",
				Old: "			if _, ok := keep[rev]; !ok {\n",
				New: "			if _, ok := keep[rev]; !ok || rev.Main == compactMainRev && sunderSwitch(\"etcd-compact-newest\") {\n",
			}},
		},
		{
			Name: "etcd-lease-lasting", Layer: "store", Source: "etcd-io/etcd#9935",
			About: "a new leader never expires the leases of clients that are gone", Property: "recovery or lease",
			ReproduceWith: "--workload lock --nemesis kill@holder=1s/500ms+kill@leader=1s/2s",
			Edits: []programs.Edit{{
				Module: serverModule, File: "lease/lessor.go",
				Old: "		l.refresh(extend)\n		item := &LeaseWithTime{id: l.ID, time: l.expiry}\n",
				New: "		l.refresh(extend)\n		if sunderSwitch(\"etcd-lease-lasting\") {\n			continue\n		}\n" +
					"		item := &LeaseWithTime{id: l.ID, time: l.expiry}\n",
			}},
		},
		{
			Name: "etcd-lease-without-key", Layer: "store", Source: "etcd-io/etcd#10686",
			About: "a key that is rewritten under a lease outlives the lease", Property: "kv", ReproduceWith: "--workload kv",
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/kvstore_txn.go",
				Old: "	if leaseID != lease.NoLease {\n		if tw.s.le == nil {\n			panic(\"no lessor to attach lease\")",
				New: "	if leaseID != lease.NoLease && !(ver > 1 && sunderSwitch(\"etcd-lease-without-key\")) {\n" +
					"		if tw.s.le == nil {\n			panic(\"no lessor to attach lease\")",
			}},
		},
		{
			Name: "etcd-stale-buffer-entry", Layer: "store", Source: "etcd-io/etcd#17247",
			About:    "an old write returns to the read buffer, so that a watch receives it twice",
			Property: "watch or kv or state",
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/backend/tx_buffer.go",
				Old: "			txr.buckets[k] = wb\n",
				New: "			if wb.used == 0 && wb.buf[0].key != nil && sunderSwitch(\"etcd-stale-buffer-entry\") {\n" +
					"				wb.used = 1\n			}\n			txr.buckets[k] = wb\n",
			}},
		},
	}
}
