package files

import (
	"crypto/rand"
	"encoding/hex"
	"regexp"

	"github.com/valyala/fasthttp"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/storage/objects"
)

const (
	encryptedUploadsPath = "/v1/encrypted-uploads/"
	encryptedFilesPath   = "/v1/encrypted-files/"
	// encryptedUploadRules is the method whose scopes and requirements apply to encrypted uploads.
	encryptedUploadRules = "EncryptedFiles.Begin"
	// encryptedIDBytes makes an ID impossible to guess, because knowing it authorizes downloads.
	encryptedIDBytes = 16
)

var encryptedID = regexp.MustCompile(`^[0-9a-f]{32}$`)

// encryptedFile addresses the row of an encrypted file, and implements uploadRow. It calls the row's entity
// as the server, so the entity does not learn who downloads or deletes the file.
type encryptedFile struct {
	service   *Service
	server    entity.Caller
	shard, id string
}

func (s *Service) encryptedFile(t entity.Tenant, id string) (*encryptedFile, error) {
	if !encryptedID.MatchString(id) {
		return nil, entity.ErrFieldInvalid.With("id", "must be 32 lowercase hex digits")
	}
	return &encryptedFile{s, entity.Caller{Tenant: t}, pb.BlobIndexShard(id), id}, nil
}

// beginEncrypted implements EncryptedFiles.Begin.
func (s *Service) beginEncrypted(who entity.Caller, req *pb.BeginEncryptedFileRequest) (*pb.BeginEncryptedFileResponse, error) {
	if err := s.admit(who, req.Bytes); err != nil {
		return nil, err
	}
	random := make([]byte, encryptedIDBytes)
	_, _ = rand.Read(random) // rand.Read never fails.
	id := hex.EncodeToString(random)
	token := rand.Text()
	created, err := call[*pb.CreateEncryptedFileResponse](s, who, &pb.AdmitEncryptedFileRequest{Id: id, Bytes: req.Bytes, DeleteToken: token})
	if err != nil {
		s.ObserveBegin(&pb.BeginFileRequest{}, err)
		// Admit can fail after it has created the row, for example if a simultaneous call has taken the rest of the
		// quota. No account pays for such a row. If this removal fails too, the row expires after upload_ttl.
		_, _ = s.deleteEncrypted(who.Tenant, &pb.DeleteEncryptedFileRequest{Id: id, DeleteToken: token})
		return nil, err
	}
	return &pb.BeginEncryptedFileResponse{Id: id, DeleteToken: token, ExpiresAt: created.ExpiresAt}, nil
}

// deleteEncrypted implements EncryptedFiles.Delete.
func (s *Service) deleteEncrypted(t entity.Tenant, req *pb.DeleteEncryptedFileRequest) (*pb.DeleteEncryptedFileResponse, error) {
	e, err := s.encryptedFile(t, req.Id)
	if err != nil {
		return nil, err
	}
	return call[*pb.DeleteEncryptedFileResponse](s, e.server, &pb.RemoveEncryptedFileRequest{Shard: e.shard, Id: e.id, DeleteToken: req.DeleteToken})
}

// serveEncryptedUpload handles HEAD and PATCH. There is no DELETE, because deletion requires the token.
func (s *Service) serveEncryptedUpload(x *httpapi.Exchange) *httpapi.Problem {
	e, err := s.encryptedFile(x.Caller.Tenant, x.PathValue("id"))
	switch {
	case err != nil:
		return fileProblem(err)
	case string(x.Ctx.Method()) == fasthttp.MethodHead:
		return s.headUpload(x, e)
	}
	return s.patchUpload(x, e)
}

// serveEncryptedDownload serves an encrypted file or a byte range of it.
func (s *Service) serveEncryptedDownload(x *httpapi.Exchange) *httpapi.Problem {
	e, err := s.encryptedFile(x.Caller.Tenant, x.PathValue("id"))
	if err != nil {
		return fileProblem(err)
	}
	f := &File{service: s, who: x.Caller, place: &pb.FilePlace{Ref: e.id}, encrypted: e}
	if err := f.load(); err != nil {
		return fileProblem(err)
	}
	return f.Send(x)
}

func (e *encryptedFile) locate() (*pb.LocateFileResponse, error) {
	return call[*pb.LocateFileResponse](e.service, e.server, &pb.LocateEncryptedFileRequest{Shard: e.shard, Id: e.id})
}

func (e *encryptedFile) read() (*pb.UploadResponse, error) {
	return call[*pb.UploadResponse](e.service, e.server, &pb.EncryptedUploadRequest{Shard: e.shard, Id: e.id})
}

func (e *encryptedFile) progress(received uint64, key objects.Key, hash []byte) error {
	_, err := call[*pb.FileProgressResponse](e.service, e.server, &pb.EncryptedFileProgressRequest{
		Shard:    e.shard,
		Id:       e.id,
		Received: received,
		Key:      key,
		Hash:     hash,
	})
	return err
}

func (e *encryptedFile) finish(facts *pb.FileMetadata, hash []byte) error {
	_, err := call[*pb.FinishFileResponse](e.service, e.server, &pb.FinishEncryptedFileRequest{
		Shard:     e.shard,
		Id:        e.id,
		Checksums: facts.Checksums,
		Hash:      hash,
	})
	return err
}

func (e *encryptedFile) cancel() error {
	_, err := call[*pb.DeleteEncryptedFileResponse](e.service, e.server, &pb.CancelEncryptedUploadRequest{Shard: e.shard, Id: e.id})
	return err
}
