package features_test

import (
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/feature/messaging/files"
	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/test/featuretest"
)

// oldFiles writes rows in the stored format in which uploads do not count toward the tenant's quota: a user's
// unfinished upload, and an unfinished encrypted file.
var oldFiles = entity.Feature{Name: "old files", Parts: []entity.Part{
	entity.Before(func(tx *entity.Tx, _ *pb.FileCopiedRequest) error {
		user.Files.Put(tx, pb.OwnFileKey{Id: 1}, &pb.OwnFile{Length: 100_000, At: tx.Now().UnixMilli(), Due: 1})
		entity.OneRow[pb.FileSpace]().Put(tx, &pb.FileSpace{Bytes: 100_000, Uploads: 1, LastId: 1})
		return nil
	}),
	entity.Before(func(tx *entity.Tx, _ *pb.ObjectDeletedRequest) error {
		due := tx.Now().AddDate(0, 0, 1).UnixMilli()
		entity.TableBy[pb.EncryptedFileKey]().Put(tx, pb.EncryptedFileKey{Id: "a1"}, &pb.EncryptedFile{Bytes: 500, ExpiresAt: due, UploadUntil: due})
		return nil
	}),
}}

func TestFiles_SweepCountsWhatVersion1Omitted(t *testing.T) {
	t.Parallel()
	reg, err := entity.New(append(slices.Clone(feature.All), oldFiles)...)
	if err != nil {
		t.Fatal(err)
	}
	s := featuretest.NewServer(t, reg)
	ann := s.SignUp("ann")
	server := entity.Caller{Tenant: 1}
	if _, err := s.Do("ann/server Bots.Register", `username:"shop_bot" owner_id:"ann" settings{name:"Shop"}`); err != nil {
		t.Fatal(err)
	}
	bot := entity.User(1, "bot~shop_bot")
	shard := entity.Name(1, pb.BlobIndexShard("a"))
	for _, c := range []*entity.Call{
		{Method: reg.ByName("Files.Copied"), To: bot, Caller: server, Req: &pb.FileCopiedRequest{ConversationId: 1}},
		{Method: reg.ByName("Files.Deleted"), To: shard, Caller: server, Req: &pb.ObjectDeletedRequest{}},
	} {
		if out, err := s.Call(c); err != nil || out.Err != nil {
			t.Fatal(err, out.Err)
		}
	}
	want := func(when string, ofAnn, ofTenant uint64) {
		t.Helper()
		if got := featuretest.Do[*pb.ListFilesResponse](s, ann, "Files.List", &pb.ListFilesRequest{}).UsedBytes; got != ofAnn {
			t.Errorf("%s, the owner uses %d bytes, want %d", when, got, ofAnn)
		}
		if got, err := files.TenantBytes(reg, s.Rows(), 1, s.Policy()); got != ofTenant || err != nil {
			t.Errorf("%s, the tenant uses %d bytes (%v), want %d", when, got, err, ofTenant)
		}
	}
	want("before the sweep", 0, 0)
	for _, ref := range []entity.Ref{bot, shard, bot, shard} { // A second sweep changes nothing.
		if err := s.Sweep(ref); err != nil {
			t.Fatal(err)
		}
	}
	want("after the sweep", 100_000, 100_500)
	s.WaitAndSettle(25 * time.Hour)
	s.WaitAndSettle(time.Minute)
	want("after the uploads expire", 0, 0)
}
