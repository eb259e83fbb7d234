package engine

import (
	"cmp"
	"io"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
	pb "kith.example/sdk/go/e2ee/enginepb"
	"kith.example/sdk/go/e2ee/internal/device"
)

var errMetadata = &device.Error{
	Code:    "invalid",
	Reason:  "metadata_not_removable",
	Message: "the file may contain a location, so it can be sent only as a document",
}

func upload(e *Engine, req *pb.UploadRequest) (proto.Message, error) {
	id := req.ConversationId
	if id == 0 || req.RequestId == "" {
		return nil, &device.Error{Code: "invalid", Reason: "invalid_request", Message: "conversation_id and request_id are required"}
	}
	if err := e.classify([]uint64{id}); err != nil {
		return nil, err
	}
	if e.device.Chat(id) == nil && !device.IsLocal(id) {
		return nil, errPass
	}
	if req.Bytes > device.MaxFileBytes {
		return nil, device.ErrFileTooLarge
	}
	var media *api.Media
	err := e.tasks.holding("upload "+req.RequestId, func() error {
		return e.change(func(d *device.Device) (err error) {
			media, err = d.Upload(req.RequestId, func() (*io.SectionReader, string, error) { return e.openSource(req) })
			return err
		})
	})
	return &pb.UploadResponse{Ref: media.GetRef(), Mime: media.GetMime(), Bytes: media.GetBytes()}, err
}

// openSource returns the content to encrypt, and its MIME type.
func (e *Engine) openSource(req *pb.UploadRequest) (*io.SectionReader, string, error) {
	source := device.NewReader(int64(req.Bytes), func(offset int64, size int) ([]byte, error) {
		return host{e}.readSource(req.Source, offset, size)
	})
	if req.Media && !req.Original {
		return nil, "", errMetadata
	}
	return source, cmp.Or(req.Mime, "application/octet-stream"), nil
}

func readFile(e *Engine, req *pb.ReadFileRequest) (proto.Message, error) {
	if !e.device.IsKept(req.Ref) {
		if err := e.fetch(req.Ref); err != nil {
			return nil, err
		}
	}
	resp := &pb.ReadFileResponse{}
	return resp, e.read(func(d *device.Device) error {
		data, size, err := d.ReadFile(req.Ref, req.Offset, req.Size)
		resp.Data = data
		resp.Bytes = uint64(size)
		return err
	})
}
