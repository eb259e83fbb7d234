package cluster

import (
	"cmp"
	"testing"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/transport/transporttest"
)

func TestCodecs_KeepEveryField(t *testing.T) {
	transporttest.RoundTrip(t, invitationCodec.Encode, invitationCodec.Decode)
	transporttest.RoundTrip(t, claimCodec.Encode, claimCodec.Decode)
	transporttest.RoundTrip(t, admissionCodec.Encode, admissionCodec.Decode)
	transporttest.RoundTrip(t, admittedSetsCodec.Encode, admittedSetsCodec.Decode)
	transporttest.RoundTrip(t, nodeNameCodec.Encode, nodeNameCodec.Decode)
	transporttest.RoundTrip(t, gatewayKeyCodec.Encode, gatewayKeyCodec.Decode)
	transporttest.RoundTrip(t, gatewayKeyIDCodec.Encode, gatewayKeyIDCodec.Decode)
	transporttest.RoundTrip(t, learnersCodec.Encode, learnersCodec.Decode)
	transporttest.RoundTrip(t, halvesCodec.Encode, halvesCodec.Decode)
	transporttest.RoundTrip(t, shardsCodec.Encode, shardsCodec.Decode)
	transporttest.RoundTrip(t, setStatusCodec.Encode, setStatusCodec.Decode)
	transporttest.RoundTrip(t, logIndexCodec.Encode, logIndexCodec.Decode)
	transporttest.RoundTrip(t, usersCodec.Encode, usersCodec.Decode)
	transporttest.RoundTrip(t, retentionHashesCodec.Encode, retentionHashesCodec.Decode)
	transporttest.RoundTrip(t, tenantNumbersCodec.Encode, tenantNumbersCodec.Decode)
	transporttest.RoundTrip(t, tenantsVersionCodec.Encode, tenantsVersionCodec.Decode)
	transporttest.RoundTrip(t, changedTenantsCodec.Encode, changedTenantsCodec.Decode)
	transporttest.RoundTrip(t, snapshotIDCodec.Encode, snapshotIDCodec.Decode)
	transporttest.RoundTrip(t, snapshotPartCodec.Encode, snapshotPartCodec.Decode)
	transporttest.RoundTrip(t, snapshotReadCodec.Encode, snapshotReadCodec.Decode)
	transporttest.RoundTrip(t, deadLettersCodec.Encode, deadLettersCodec.Decode)
	transporttest.RoundTrip(t, clockChangeCodec.Encode, clockChangeCodec.Decode)
	transporttest.RoundTrip(t, budgetsCodec.Encode, budgetsCodec.Decode)
	transporttest.RoundTrip(t, pendingEventsRequestCodec.Encode, pendingEventsRequestCodec.Decode)
	transporttest.RoundTrip(t, pendingEventsCodec.Encode, pendingEventsCodec.Decode)
}

func TestComparisonCodec_KeepsWhatTheNodesReport(t *testing.T) {
	type reported struct {
		Entry  uint64
		Groups [][]string
		Away   []string
	}
	encode := func(r reported) *clusterpb.GetComparisonResponse {
		return comparisonCodec.Encode(&ComparisonResult{Entry: r.Entry, Groups: r.Groups, Away: r.Away})
	}
	transporttest.RoundTrip(t, encode, func(m *clusterpb.GetComparisonResponse) reported {
		c := cmp.Or(comparisonCodec.Decode(m), &ComparisonResult{})
		return reported{c.Entry, c.Groups, c.Away}
	})
	if got := comparisonCodec.Decode(comparisonCodec.Encode(nil)); got != nil {
		t.Errorf("an unfinished comparison arrives as %+v, want nil", got)
	}
}
