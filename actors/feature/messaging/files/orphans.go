package files

import (
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// An orphan is an erased user's file that conversations still refer to. Its row moves to a shard of the blob index, and
// is deleted with its last reference. For the user's own messages, that takes a moment. A sticker that another user
// sent, an imported photo or a group's photo can keep it for good.
//
// A ref names the file's owner, so every call still goes to the owner's entity, which passes on those about files that
// it does not have. This also keeps the tells in order.

var orphans = entity.TableBy[pb.OrphanedFileKey]()

func orphanShardOf(v entity.Viewer, ref string) entity.Ref { return blobIndexOf(v, objectOf(v, ref)) }

// tellIndex sends req from an orphan's shard to the shard of its content, which may be the same one.
func tellIndex(tx *entity.Tx, content string, req proto.Message) {
	if to := blobIndexOf(tx, content); to != tx.Self() {
		tx.Tell(to, req)
	} else {
		tx.Continue(req)
	}
}

// dropOrOrphan removes a file from its erased owner.
func dropOrOrphan(tx *entity.Tx, id uint64, f *pb.OwnFile) {
	ref := refOf(tx, tx.Self().ID, id)
	covers := ownCovers(tx, id, ref)
	uses := covers
	if avatar(tx) == ref {
		uses++
	}
	if f.Uses <= uses || f.State == pb.OwnFile_REFUSED || awaitsScan(tx, f) {
		drop(tx, id, f)
		return
	}
	orphan := &pb.OrphanedFile{Content: f.Content, Metadata: f.Metadata, At: f.At, Uses: f.Uses - uses, Covers: f.Covers - min(f.Covers, covers)}
	tx.Tell(orphanShardOf(tx, ref), &pb.KeepOrphanRequest{Ref: ref, File: orphan})
	forget(tx, id, f)
}

// ownCovers counts the references to a file from the user's own rows, except the profile.
func ownCovers(v entity.Viewer, id uint64, ref string) (n uint32) {
	rules, _ := user.FriendRules.Get(v)
	for _, q := range rules.GetQuestions() {
		if q.Image == ref {
			n++
		}
	}
	for _, feature := range []string{"stickers", "vault"} {
		if count, ok := entity.Defined[user.FileHolder](v, feature); ok {
			n += count(v, id, ref)
		}
	}
	return n
}

func keepOrphan(tx *entity.Tx, req *pb.KeepOrphanRequest) (*pb.OrphanResponse, error) {
	putOrphan(tx, req.Ref, proto.CloneOf(req.File))
	return &pb.OrphanResponse{}, nil
}

func useOrphan(tx *entity.Tx, req *pb.UseOrphanRequest) (*pb.OrphanResponse, error) {
	if key := (pb.OrphanedFileKey{Ref: req.Ref}); orphans.Has(tx, key) {
		f := orphans.Edit(tx, key)
		f.Uses = recount(f.Uses, req.Ended)
		if req.Cover {
			f.Covers = recount(f.Covers, req.Ended)
		}
		putOrphan(tx, req.Ref, f)
	}
	return &pb.OrphanResponse{}, nil
}

func expireOrphan(tx *entity.Tx, req *pb.ExpireOrphanRequest) (*pb.OrphanResponse, error) {
	if key := (pb.OrphanedFileKey{Ref: req.Ref}); orphans.Has(tx, key) {
		putOrphan(tx, req.Ref, orphans.Edit(tx, key))
	}
	return &pb.OrphanResponse{}, nil
}

// putOrphan stores an orphan and its expiry timer. It deletes one that is unused or has expired.
func putOrphan(tx *entity.Tx, ref string, f *pb.OrphanedFile) {
	key := pb.OrphanedFileKey{Ref: ref}
	timer := &pb.ExpireOrphanRequest{Ref: ref}
	life := conversation.FileTTL.Of(tx)
	expires := life != policy.Unlimited && f.Covers == 0
	var end time.Time
	if expires {
		end = tx.CorrectedTime(f.At).Add(life)
	}
	if f.Uses == 0 || expires && !end.After(tx.Now()) {
		orphans.Delete(tx, key)
		tx.CancelTimer(key.AppendTo(nil), timer)
		tellIndex(tx, f.Content, &pb.ReleaseBlobRequest{Content: f.Content})
		return
	}
	orphans.Put(tx, key, f)
	if expires {
		tx.TellAtAnonymous(key.AppendTo(nil), end, timer)
	}
}

// reviewOrphans restarts the timers of a shard's orphans after file_ttl has changed.
func reviewOrphans(tx *entity.Tx) {
	if orphans.Any(tx, nil) {
		tx.Continue(&pb.ReviewOrphansRequest{})
	}
}

func reviewOrphansPage(tx *entity.Tx, req *pb.ReviewOrphansRequest) (*pb.OrphanResponse, error) {
	left := filesBatch
	for key, f := range orphans.ScanAfter(tx, nil, pb.OrphanedFileKey{Ref: req.After}) {
		putOrphan(tx, key.Ref, proto.CloneOf(f))
		left--
		if left == 0 {
			tx.Continue(&pb.ReviewOrphansRequest{After: key.Ref})
			break
		}
	}
	return &pb.OrphanResponse{}, nil
}

func shareOrphan(tx *entity.Tx, req *pb.ShareOrphanRequest) (*pb.OrphanResponse, error) {
	if f, ok := orphans.Get(tx, pb.OrphanedFileKey{Ref: req.Ref}); ok {
		tellIndex(tx, f.Content, &pb.ShareBlobRequest{CaseId: req.CaseId, Ref: req.Ref, Content: f.Content, Metadata: f.Metadata})
	}
	return &pb.OrphanResponse{}, nil
}

func findOrphan(v *entity.View, req *pb.FindOrphanRequest) (*pb.FindOrphanResponse, error) {
	f, _ := orphans.Get(v, pb.OrphanedFileKey{Ref: req.Ref})
	return &pb.FindOrphanResponse{File: f}, nil
}

// locateOrphan is find for a file that its owner's entity does not have.
func locateOrphan(v *entity.View, ref string) (*pb.LocateFileResponse, error) {
	found, err := entity.Ask[*pb.FindOrphanResponse](v, &pb.FindOrphanRequest{Shard: pb.BlobIndexShard(objectOf(v, ref)), Ref: ref})
	if err != nil {
		return nil, err
	}
	if found.File == nil {
		return nil, errFileDeleted
	}
	return locateContent(v, found.File.Content, found.File.Metadata)
}

// locateContent returns the object that the blob index has for a content hash.
func locateContent(v *entity.View, content string, metadata *pb.FileMetadata) (*pb.LocateFileResponse, error) {
	index, err := entity.Ask[*pb.GetBlobResponse](v, &pb.GetBlobRequest{Shard: pb.BlobIndexShard(content), Content: content})
	switch {
	case err != nil:
		return nil, err
	case index.Object == "":
		return nil, errFileDeleted
	}
	return &pb.LocateFileResponse{Object: index.Object, Key: index.Key, Metadata: metadata}, nil
}
