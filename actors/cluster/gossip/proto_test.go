package gossip

import (
	"strings"
	"testing"

	"kith.example/actors/cluster/transport/transporttest"
)

func TestHeartbeat_KeepsEveryField(t *testing.T) {
	transporttest.RoundTrip(t, heartbeatToProto, heartbeatFromProto)
}

func TestHeartbeat_IsJSONOnlyBeforeSecondContract(t *testing.T) {
	for contract, wantJSON := range []bool{true, true, false} { // A sender that does not know the contract has 0.
		m := (&Heartbeat{Name: "a", SetContract: uint32(contract)}).Message()
		if isJSON := strings.Contains(string(m.GetJsonHeartbeat()), `"lists_on_subscribe":true`); isJSON != wantJSON {
			t.Errorf("under contract %d, the message is %v; want JSON: %t", contract, m, wantJSON)
		}
		if h, err := DecodeHeartbeat(m); !IsHeartbeat(m) || err != nil || h.Name != "a" || !wantJSON && h.SetContract != 2 {
			t.Errorf("under contract %d, DecodeHeartbeat = %+v, %v", contract, h, err)
		}
	}
}
