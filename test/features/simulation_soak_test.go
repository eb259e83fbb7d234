package features_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"kith.example/actors/feature"
	"kith.example/actors/policy"
	"kith.example/test/sim"
)

// month is the recovery window of the default policy, in days. It is longer than every other
// window for which something is stored.
const month = 30

// Activity is random, so over two more months a table may grow by the factor slack plus a few small rows.
const (
	slack    = 1.3
	few      = 24
	rowBytes = 64
)

// boundedTables lists the tables that may grow for a long time, and the reason why they stop.
var boundedTables = map[string]string{
	"HiddenMessage":  "who deleted a message forgets it when it is gone and they have read 1,024 messages more",
	"RecentlyHidden": "the last 64 times of each member of each conversation",
	"MessageBitmap":  "a row for 1,024 messages that its owner has not read, with a byte for 8 of them",
	"ViewChange":     "two for each time that somebody has come to a channel, but one for each of its events at most",
}

// messageTables lists the tables that grow while messages are kept, and the reason.
var messageTables = map[string]string{
	"Log HISTORY":      "the messages",
	"Reaction":         "a part of a message",
	"ReactionCounts":   "a part of a message",
	"ForwardedCopies":  "a part of a message that was forwarded",
	"ForwardedFrom":    "a part of a copy",
	"HiddenCount":      "a part of a message that somebody has deleted for themselves",
	"UnsignedPost":     "the author of a channel post, which expires with it",
	"PinnedMessage":    "a part of a message, and 100 at most in a conversation",
	"GroupActivityRow": "a line of the history, such as a join, which expires with the messages around it",
}

// TestSoak simulates four months of activity. After every retention period has elapsed, only data that users keep may
// continue to grow.
func TestSoak(t *testing.T) {
	if *perDay == 0 {
		t.Skip("run it with: make soak")
	}
	t.Parallel()
	pol, _ := policy.Profile("kaliu")
	sim.EnableSocialFeatures(&pol)
	for name, keep := range map[string]time.Duration{"messages are kept for good": 0, "messages are kept for a day": 24 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			soak := sim.Soak{
				Seed: *seed, Policy: pol, PerDay: *perDay, MessageTTL: uint32(keep.Seconds()),
				StatsDays: []int{month, 2 * month, 3 * month, 4 * month},
			}
			all, tally, err := soak.Run(feature.All...)
			if err != nil {
				t.Fatal(err)
			}
			if testing.Verbose() {
				printCensus(all)
			}
			for method, n := range tally {
				if n.OK == 0 {
					t.Errorf("%s never succeeded, so the test proves nothing about its rows", method)
				}
			}
			mayGrow := maps.Clone(boundedTables)
			if keep == 0 {
				maps.Copy(mayGrow, messageTables)
			}
			compareCensus(t, all[1], all[3], mayGrow)
		})
	}
}

// compareCensus reports the tables that have grown but should not, and files that have grown
// more than their rows.
func compareCensus(t *testing.T, before, after sim.StoreStats, mayGrow map[string]string) {
	t.Helper()
	was := before.All
	is := after.All
	for _, name := range sim.Tables([]sim.StoreStats{before, after}) {
		then := before.Tables[name]
		now := after.Tables[name]
		if mayGrow[name] != "" {
			was.Bytes = was.Bytes - then.Bytes
			is.Bytes = is.Bytes - now.Bytes
			continue
		}
		if now.Rows > int(slack*float64(then.Rows))+few {
			t.Errorf("%s has %d rows on day %d and %d on day %d: it grows", name, then.Rows, before.Day, now.Rows, after.Day)
		}
		if now.Bytes > int(slack*float64(then.Bytes))+few*rowBytes {
			t.Errorf("%s has %d bytes on day %d and %d on day %d: it grows", name, then.Bytes, before.Day, now.Bytes, after.Day)
		}
	}
	if is.Bytes > int(slack*float64(was.Bytes)) {
		t.Errorf("the store holds %d bytes on day %d and %d on day %d: it grows", was.Bytes, before.Day, is.Bytes, after.Day)
	}
	// Allow for a varying amount of uncompacted data: the write-ahead log and some table files.
	const unreached = 1 << 20
	if grown := after.Disk - before.Disk; grown > unreached+int64(after.All.Bytes-before.All.Bytes) {
		t.Errorf("the files have grown by %d bytes and the rows by %d", grown, after.All.Bytes-before.All.Bytes)
	}
}

func printCensus(all []sim.StoreStats) {
	line := func(name string, of func(c sim.StoreStats) string) {
		fmt.Printf("%-16s", name)
		for _, c := range all {
			fmt.Printf(" %17s", of(c))
		}
		fmt.Println()
	}
	cell := func(n sim.RowStats) string { return fmt.Sprintf("%d %8dB", n.Rows, n.Bytes) }
	line("day", func(c sim.StoreStats) string { return fmt.Sprint(c.Day) })
	for _, name := range slices.DeleteFunc(sim.Tables(all), func(name string) bool { return name == "LastCommit" || name == "TenantNumber" }) {
		line(name, func(c sim.StoreStats) string { return cell(c.Tables[name]) })
	}
	line("all", func(c sim.StoreStats) string { return cell(c.All) })
	line("files", func(c sim.StoreStats) string { return fmt.Sprintf("%dB", c.Disk) })
}
