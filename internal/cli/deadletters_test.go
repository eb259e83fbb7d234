package cli

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/server/servertest"
)

func TestDeadLetters_ListAndReplay(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startServer(t, dir).Close(t)
	from := entity.Conversation(1, 7)
	to := entity.User(1, "ann")
	key := entity.Key(binary.BigEndian.AppendUint16(nil, from.Shard())).U32(0)
	key = append(key, 0, 7) // Kind 0, and the dead letter table.
	for _, ref := range []entity.Ref{from, to} {
		key = append(key.U32(uint32(ref.Tenant)), byte(ref.Kind)).U64(ref.ID)
	}
	row := &pb.DeadLetter{
		Tell:   &pb.Outbox{Method: "Dialogs.SyncHidden", User: "ann", Request: []byte{0x08}, At: 1_800_000_000_000},
		Reason: "it panics", ParkedAt: 1_800_000_060_000,
	}
	val, err := row.MarshalVT()
	must(t, err)
	db := servertest.OpenStore(t, dir)
	must(t, db.Commit([]entity.Write{{Key: key.U64(1), Val: val}}))
	must(t, db.Close())

	s := startServer(t, dir)
	list := func(json bool) string {
		var out bytes.Buffer
		must(t, (&DeadLettersListCmd{AdminFlags: s.adminFlags(), JSON: json}).Execute(&out))
		return out.String()
	}
	if text := list(false); !strings.Contains(text, "Dialogs.SyncHidden  1/CONVERSATION/7  user  it panics\n") {
		t.Errorf("the list is\n%s", text)
	}
	if text := list(true); !strings.HasPrefix(text,
		`{"total":1,"letters":[{"from":"1/CONVERSATION/7","to":"USER","number":1,"method":"Dialogs.SyncHidden","reason":"it panics","sent":"2027-01-15T08:00:00Z"`) ||
		strings.Contains(text, "ann") {
		t.Errorf("the list is\n%s", text)
	}
	var out bytes.Buffer
	must(t, (&DeadLettersReplayCmd{AdminFlags: s.adminFlags(), JSON: true}).Execute(&out))
	if out.String() != "{\"replayed\":1}\n" {
		t.Errorf("replay printed %s", out.String())
	}
}
