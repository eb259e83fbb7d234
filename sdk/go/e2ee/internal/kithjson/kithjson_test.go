package kithjson

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
)

const page = `{"token":"t","dialogs":[{"dialog":{"conversation_id":-2,"info":{"type":"GROUP"}},"events":[` +
	`{"seq":9007199254740991,"type":"MessageSent","body":{"content":{"location":{"latitude":1.5}}}},` +
	`{"seq":3,"type":"FromNewerServer","body":{"a":[1]}}],"hidden":[4]}]}`

func TestMarshal_ReversesUnmarshal(t *testing.T) {
	parsed := &api.SyncResponse{}
	if err := Unmarshal([]byte(page), parsed); err != nil {
		t.Fatal(err)
	}
	if got, err := Marshal(parsed); err != nil || string(got) != page {
		t.Errorf("Marshal = %s, %v; want %s", got, err, page)
	}
}

func FuzzUnmarshal(f *testing.F) {
	f.Add([]byte(page))
	f.Fuzz(func(t *testing.T, data []byte) {
		first := &api.SyncResponse{}
		if Unmarshal(data, first) != nil {
			return
		}
		encoded, err := Marshal(first)
		if err == nil {
			err = Unmarshal(encoded, &api.SyncResponse{})
		}
		if _, protoErr := proto.Marshal(first); err != nil || protoErr != nil {
			t.Errorf("%s cannot be encoded again: %v, %v", data, err, protoErr)
		}
	})
}
