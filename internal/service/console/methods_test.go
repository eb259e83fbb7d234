package console

import (
	"testing"

	"kith.example/actors/cluster/transport/transporttest"
)

func TestCodecs_KeepEveryField(t *testing.T) {
	transporttest.RoundTrip(t, problemsCodec.Encode, problemsCodec.Decode)
	transporttest.RoundTrip(t, webhookStatusCodec.Encode, webhookStatusCodec.Decode)
}
