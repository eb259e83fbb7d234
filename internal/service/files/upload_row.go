package files

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/storage/objects"
)

// An uploadRow is the row that records an upload's progress: an ownedUpload or an encryptedFile.
type uploadRow interface {
	read() (*pb.UploadResponse, error)
	// progress records the durable bytes, their key and, unless hash is nil, the SHA-256 that the object must have.
	progress(received uint64, key objects.Key, hash []byte) error
	finish(facts *pb.FileMetadata, hash []byte) error
	// cancel deletes an upload that cannot be completed.
	cancel() error
}

// ownedUpload is the uploadRow of a user's own file.
type ownedUpload struct {
	service *Service
	owner   entity.Caller
	ref     string
}

func (o ownedUpload) read() (*pb.UploadResponse, error) {
	return call[*pb.UploadResponse](o.service, o.owner, &pb.UploadRequest{Ref: o.ref})
}

func (o ownedUpload) progress(received uint64, key objects.Key, hash []byte) error {
	_, err := call[*pb.FileProgressResponse](o.service, o.owner, &pb.FileProgressRequest{Ref: o.ref, Received: received, Key: key, Hash: hash})
	return err
}

func (o ownedUpload) finish(facts *pb.FileMetadata, hash []byte) error {
	_, err := call[*pb.FinishFileResponse](o.service, o.owner, &pb.FinishFileRequest{Ref: o.ref, Metadata: facts, Hash: hash})
	return err
}

func (o ownedUpload) cancel() error {
	_, err := call[*pb.DeleteFileResponse](o.service, o.owner, &pb.DeleteFileRequest{Ref: o.ref})
	return err
}
