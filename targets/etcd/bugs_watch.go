package etcd

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// watchBugs returns the bugs that are planted in watches.
func watchBugs() []target.Bug {
	return []target.Bug{
		{
			Name: "etcd-progress-too-soon", Layer: "watch", Source: "etcd-io/etcd#15220",
			About: "sends a progress notification before the events that it covers", Property: "watch",
			ReproduceWith: manyWatches,
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/watchable_store.go",
				Old: "		if _, ok := s.synced.watchers[w]; !ok {\n			return false\n",
				New: "		if _, ok := s.synced.watchers[w]; !ok &&\n" +
					"			(rev < w.startRev || !sunderSwitch(\"etcd-progress-too-soon\")) {\n			return false\n",
			}},
		},
		{
			Name: "etcd-watch-goes-back", Layer: "watch", Source: "etcd-io/etcd#20221",
			About: "a watch on a future revision receives past events after its member installs a snapshot",
			// etcd's own assertion can stop the member before it sends the events.
			Property:      "watch or log",
			ReproduceWith: manySnapshots,
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/watchable_store.go",
				Old: "		w.minRev = max(curRev+1, w.minRev)\n",
				New: "		w.minRev = max(curRev+1, w.minRev)\n" +
					"		if w.minRev > curRev+1 && sunderSwitch(\"etcd-watch-goes-back\") {\n" +
					"			w.minRev = curRev + 1\n		}\n",
			}},
		},
		{
			Name: "etcd-watch-lost-by-snapshot", Layer: "watch", Source: "etcd-io/etcd#8411",
			About: "watches miss the changes that a member receives in a snapshot", Property: "watch",
			ReproduceWith: manySnapshots,
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/watchable_store.go",
				Old: "	for wa := range s.synced.watchers {\n		wa.restore = true\n",
				New: "	if len(s.synced.watchers) > 0 && sunderSwitch(\"etcd-watch-lost-by-snapshot\") {\n		return nil\n	}\n" +
					"	for wa := range s.synced.watchers {\n		wa.restore = true\n",
			}},
		},
		{
			Name: "etcd-watch-replayed", Layer: "watch", Source: "etcd-io/etcd#15271",
			About: "a watch receives its events again after its member installs a snapshot", Property: "watch",
			ReproduceWith: manySnapshots,
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/watchable_store.go",
				Old: "		// always update minRev\n",
				New: "		if !w.victim && sunderSwitch(\"etcd-watch-replayed\") {\n			continue\n		}\n" +
					"		// always update minRev\n",
			}},
		},
		{
			Name: "etcd-watch-silent", Layer: "watch", Source: "etcd-io/etcd#4191",
			About: "a watch from a past revision receives no more events once it has caught up", Property: "watch",
			ReproduceWith: manyWatches,
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/watchable_store.go",
				Old: "				continue\n			}\n			s.synced.add(w)\n",
				New: "				continue\n			}\n			if sunderSwitch(\"etcd-watch-silent\") {\n" +
					"				w.minRev, w.startRev = 1<<62, 1<<62\n			}\n			s.synced.add(w)\n",
			}},
		},
		{
			Name: "etcd-progress-requests-ignored", Layer: "watch", Source: "etcd-io/etcd#17557",
			About: "after one request for progress that came too early, a stream ignores the others until it has " +
				"an event",
			Property: "watch", NotByDefault: true,
			Edits: []programs.Edit{
				{
					Module: serverModule, File: "etcdserver/api/v3rpc/watch.go",
					Old: "	fragment map[mvcc.WatchID]bool\n",
					New: "	fragment map[mvcc.WatchID]bool\n	progressOwed bool\n",
				},
				{
					Module: serverModule, File: "etcdserver/api/v3rpc/watch.go",
					Old: "				sws.watchStream.RequestProgressAll()\n",
					New: "				if !sws.progressOwed || !sunderSwitch(\"etcd-progress-requests-ignored\") {\n" +
						"					sws.progressOwed = !sws.watchStream.RequestProgressAll()\n" +
						"				}\n",
				},
				{
					Module: serverModule, File: "etcdserver/api/v3rpc/watch.go",
					Old: "			if len(evs) > 0 && sws.progress[wresp.WatchID] {\n",
					New: "			sws.progressOwed = false\n" +
						"			if len(evs) > 0 && sws.progress[wresp.WatchID] {\n",
				},
			},
		},
		{
			Name: "etcd-watch-dropped-silently", Layer: "watch", Source: "etcd-io/etcd#17529",
			About:    "an open watch is dropped without notice if its member installs a snapshot that is compacted past it",
			Property: "watch", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: serverModule, File: "storage/mvcc/watcher_group.go",
				Old: "		if w.minRev < compactRev {\n",
				New: "		if w.minRev < compactRev {\n" +
					"			if w.restore && sunderSwitch(\"etcd-watch-dropped-silently\") {\n" +
					"				w.compacted = true\n				wg.delete(w)\n				continue\n			}\n",
			}},
		},
	}
}
