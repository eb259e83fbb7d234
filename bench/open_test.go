package bench

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// BenchmarkOpen measures opening a direct conversation with a stranger, until both users have the dialog. 500 users
// open a conversation at once, each with a different peer.
func BenchmarkOpen(b *testing.B) {
	m := newDialogUser(b)
	var used time.Duration
	for round := range b.N {
		m.rest()
		before := cpuOf(b, syscall.RUSAGE_SELF)
		m.all(1, func(i, _ int) (string, string, proto.Message) {
			return fmt.Sprint("friend", i), "Directs.Open", &pb.OpenDirectRequest{UserId: fmt.Sprintf("other%d-%d", round, i)}
		}, func(int, proto.Message) {})
		m.rest()
		used += cpuOf(b, syscall.RUSAGE_SELF) - before
	}
	b.ReportMetric(micros(used, b.N*dialogsOfOne), "cpu-us/opening")
}
