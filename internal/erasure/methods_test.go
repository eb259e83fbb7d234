package erasure

import (
	"testing"

	"kith.example/actors/cluster/transport/transporttest"
)

func TestCodecs_KeepEveryField(t *testing.T) {
	transporttest.RoundTrip(t, ListCodec.Encode, ListCodec.Decode)
}
