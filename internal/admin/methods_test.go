package admin

import (
	"testing"

	"kith.example/actors/cluster/transport/transporttest"
)

func TestCodecs_KeepEveryField(t *testing.T) {
	transporttest.RoundTrip(t, tailRequestCodec.Encode, tailRequestCodec.Decode)
	transporttest.RoundTrip(t, setTailCodec.Encode, setTailCodec.Decode)
}
