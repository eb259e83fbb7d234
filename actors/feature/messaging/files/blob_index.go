package files

import (
	"fmt"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// blobIndexDigits names a tenant's 16 blob index shards. The first hex digit of a content hash selects its
// shard. One entity per hash would reveal which content once existed, because entities leave a row behind.
//
// Every upload stores its own object before it is acknowledged, so timing does not reveal whether the
// content already exists. The index then keeps the newer of two identical objects, since the older may be
// corrupt or missing after a restore. Object names are never reused, so a deletion cannot race with an
// upload.
const blobIndexDigits = "0123456789abcdef"

var (
	contents       = entity.TableBy[pb.IndexedBlobKey]()
	blobIndexSizes = entity.OneRow[pb.BlobIndexSize]()
	discards       = entity.TableBy[pb.DiscardedObjectKey]()
)

func blobIndexOf(v entity.Viewer, digits string) entity.Ref {
	return entity.Name(v.Self().Tenant, pb.BlobIndexShard(digits))
}

func retainBlob(tx *entity.Tx, req *pb.RetainBlobRequest) (*pb.RetainBlobResponse, error) {
	key := pb.IndexedBlobKey{Content: req.Content}
	row := contents.Edit(tx, key)
	if row.Files > 0 {
		discardObject(tx, row.Object)
	}
	resize(tx, int64(req.Bytes-row.Bytes), int64(req.Bytes))
	contents.Put(tx, key, &pb.IndexedBlob{Object: req.Object, Key: req.Key, Bytes: req.Bytes, Files: row.Files + 1})
	return &pb.RetainBlobResponse{}, nil
}

func releaseBlob(tx *entity.Tx, req *pb.ReleaseBlobRequest) (*pb.ReleaseBlobResponse, error) {
	key := pb.IndexedBlobKey{Content: req.Content}
	switch row := contents.Edit(tx, key); {
	case req.Content == "":
		discardObject(tx, req.Object)
	case row.Files > 1:
		row.Files--
		resize(tx, 0, -int64(row.Bytes))
		contents.Put(tx, key, row)
	case row.Files == 1:
		contents.Delete(tx, key)
		resize(tx, -int64(row.Bytes), -int64(row.Bytes))
		discardObject(tx, row.Object)
	}
	return &pb.ReleaseBlobResponse{}, nil
}

// discardObject schedules an object for deletion.
func discardObject(tx *entity.Tx, object string) {
	seq := tx.EmitAnonymous(&pb.ObjectDiscarded{Object: object})
	discards.Put(tx, pb.DiscardedObjectKey{Seq: seq}, &pb.DiscardedObject{Object: object})
}

func resize(tx *entity.Tx, objects, files int64) {
	size := blobIndexSizes.Edit(tx)
	size.Bytes += uint64(objects)
	size.FileBytes += uint64(files)
	blobIndexSizes.Put(tx, size)
}

func getBlob(v *entity.View, req *pb.GetBlobRequest) (*pb.GetBlobResponse, error) {
	if req.Content == "" {
		return &pb.GetBlobResponse{Bytes: shardBytes(v)}, nil
	}
	row, _ := contents.Get(v, pb.IndexedBlobKey{Content: req.Content})
	return &pb.GetBlobResponse{Object: row.GetObject(), Key: row.GetKey()}, nil
}

func discarded(v *entity.View, req *pb.DiscardedRequest) (*pb.DiscardedResponse, error) {
	row, _ := discards.Get(v, pb.DiscardedObjectKey{Seq: req.Seq})
	resp := &pb.DiscardedResponse{Object: row.GetObject()}
	if e := v.Event(req.Seq); e != nil { // The "uploads" consumer may run after the row is deleted.
		event, _ := e.Body.(*pb.ObjectDiscarded)
		resp.Object = event.GetObject()
	}
	return resp, nil
}

func deleted(tx *entity.Tx, req *pb.ObjectDeletedRequest) (*pb.ObjectDeletedResponse, error) {
	if key := (pb.DiscardedObjectKey{Seq: req.Seq}); discards.Has(tx, key) {
		discards.Delete(tx, key)
	}
	return &pb.ObjectDeletedResponse{}, nil
}

// checkBlobIndex verifies a shard's size counters against its rows.
func checkBlobIndex(v *entity.View, report func(sentence string)) {
	var objects, files, uploads uint64
	for _, row := range contents.Scan(v, nil) {
		objects = objects + row.Bytes
		files = files + row.Bytes*uint64(row.Files)
	}
	for _, f := range encryptedFiles.Scan(v, nil) {
		objects = objects + storedBytes(f)
		files = files + storedBytes(f)
		uploads += countedEncryptedBytes(f)
	}
	size, _ := blobIndexSizes.Get(v)
	if size.GetEncryptedUploadBytes() != uploads {
		report(fmt.Sprintf("a blob index has %d bytes in encrypted uploads, but its counter is %d", uploads, size.GetEncryptedUploadBytes()))
	}
	if size.GetBytes() != objects || size.GetFileBytes() != files {
		report(fmt.Sprintf("a blob index has %d bytes in objects and %d in files, but its counters are %d and %d",
			objects, files, size.GetBytes(), size.GetFileBytes()))
	}
}
