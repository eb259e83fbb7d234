package runner

import (
	"testing"

	"kith.example/actors/cluster/transport/transporttest"
)

func TestCodecs_KeepEveryField(t *testing.T) {
	transporttest.RoundTrip(t, requestCodec.Encode, requestCodec.Decode)
	transporttest.RoundTrip(t, uploadedCodec.Encode, uploadedCodec.Decode)
}
