package features_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func TestFiles_PendingDeletionsOutliveBlobIndexLog(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	blobIndex := entity.Name(1, "shard 0")
	call := func(method string, req proto.Message) proto.Message {
		out, err := s.Call(&entity.Call{Method: s.Registry.ByName(method), To: blobIndex, Caller: entity.Caller{Tenant: 1}, Req: req})
		if err != nil || out.Err != nil {
			t.Fatal(err, out.Err)
		}
		return out.Reply
	}
	call("Files.ReleaseBlob", &pb.ReleaseBlobRequest{Object: "the first object"})
	call("Files.ReleaseBlob", &pb.ReleaseBlobRequest{Object: "the second object"})
	s.moveTime(400 * 24 * time.Hour)
	if got := call("Files.Discarded", &pb.DiscardedRequest{Seq: 1}).(*pb.DiscardedResponse).Object; got != "the first object" {
		t.Errorf("after a year the object is %q", got)
	}
	call("Files.Deleted", &pb.ObjectDeletedRequest{Seq: 1})
	if s.CountRowsWith("the first object") > 0 {
		t.Error("a row names it after its deletion")
	}
}
