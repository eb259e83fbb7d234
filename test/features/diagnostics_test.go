package features_test

import (
	"fmt"
	"testing"

	"kith.example/actors/feature/identity/diagnostics"
	"kith.example/actors/pb"
)

func TestDiagnostics_LimitsCardinality(t *testing.T) {
	t.Parallel()
	var sum diagnostics.Sum
	for version := range 5000 {
		sum.Add([]*pb.DiagnosticCount{{AppVersion: fmt.Sprint(version), Count: 1}})
	}
	if last := sum.Counts[len(sum.Counts)-1]; len(sum.Counts) != 1001 || last.AppVersion != "" || last.Count != 4000 {
		t.Errorf("got %d series ending in %v, want 1000 and one without a version that counts 4000", len(sum.Counts), last)
	}
}
