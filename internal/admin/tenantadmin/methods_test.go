package tenantadmin

import (
	"testing"

	"kith.example/actors/cluster/transport/transporttest"
)

func TestCodecs_KeepEveryField(t *testing.T) {
	transporttest.RoundTrip(t, callbacksCodec.Encode, callbacksCodec.Decode)
	transporttest.RoundTrip(t, replayCodec.Encode, replayCodec.Decode)
}
