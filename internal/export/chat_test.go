package export

import (
	"testing"

	"kith.example/actors/pb"
)

func TestCallResult_NamesTheOutcome(t *testing.T) {
	w := &writer{say: func(text string) string { return text }}
	for outcome, want := range map[pb.CallRecord_Outcome]string{
		pb.CallRecord_COMPLETED: "1:05",
		pb.CallRecord_FAILED:    "1:05",
		pb.CallRecord_MISSED:    "Not answered",
		pb.CallRecord_BUSY:      "Not answered",
		pb.CallRecord_CANCELED:  "Canceled",
		pb.CallRecord_DECLINED:  "Declined",
	} {
		if got := w.callResult(&pb.CallRecord{Outcome: outcome, DurationSeconds: 65}); got != want {
			t.Errorf("callResult(%v) = %q, want %q", outcome, got, want)
		}
	}
}
