package calls

import (
	"testing"

	"kith.example/actors/cluster/transport/transporttest"
)

func TestCodecs_KeepEveryField(t *testing.T) {
	transporttest.RoundTrip(t, admitRequestCodec.Encode, admitRequestCodec.Decode)
	transporttest.RoundTrip(t, serversCodec.Encode, serversCodec.Decode)
}
