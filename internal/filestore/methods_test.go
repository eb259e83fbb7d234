package filestore

import (
	"testing"

	"kith.example/actors/cluster/transport/transporttest"
)

func TestCodecs_KeepEveryField(t *testing.T) {
	transporttest.RoundTrip(t, moveRequestCodec.Encode, moveRequestCodec.Decode)
	transporttest.RoundTrip(t, moveProgressCodec.Encode, moveProgressCodec.Decode)
	transporttest.RoundTrip(t, namesCodec.Encode, namesCodec.Decode)
	transporttest.RoundTrip(t, fileCountCodec.Encode, fileCountCodec.Decode)
}
