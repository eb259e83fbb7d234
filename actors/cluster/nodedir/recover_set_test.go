package nodedir

import (
	"testing"

	"kith.example/actors/cluster/transport/transporttest"
)

func TestSetDescriptionCodec_KeepsEveryField(t *testing.T) {
	transporttest.RoundTrip(t, setDescriptionCodec.Encode, setDescriptionCodec.Decode)
}
