package engine

import (
	"cmp"
	"errors"
	"io"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
	pb "kith.example/sdk/go/e2ee/enginepb"
	"kith.example/sdk/go/e2ee/internal/device"
	"kith.example/sdk/go/e2ee/internal/media"
)

const documentType = "application/octet-stream"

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
	var uploaded *api.Media
	err := e.tasks.holding("upload "+req.RequestId, func() error {
		return e.change(func(d *device.Device) (err error) {
			uploaded, err = d.Upload(req.RequestId, func() (io.Reader, int64, string, error) { return e.openSource(req) })
			return err
		})
	})
	return &pb.UploadResponse{Ref: uploaded.GetRef(), Mime: uploaded.GetMime(), Bytes: uploaded.GetBytes()}, err
}

// openSource implements device.Source. A document keeps the metadata that cannot be removed.
func (e *Engine) openSource(req *pb.UploadRequest) (content io.Reader, size int64, mime string, err error) {
	source := device.NewReader(int64(req.Bytes), func(offset int64, size int) ([]byte, error) {
		return host{e}.readSource(req.Source, offset, size)
	})
	if req.Original {
		return source, source.Size(), req.Mime, nil
	}
	stripped, err := media.Strip(source, source.Size())
	switch {
	case err != nil && !errors.Is(err, media.ErrUncleanable):
		return nil, 0, "", err
	case err == nil && stripped.IsPlayable:
		return stripped, stripped.Size, stripped.Mime, nil
	case req.Media:
		return nil, 0, "", errMetadata
	case err == nil:
		return stripped, stripped.Size, cmp.Or(req.Mime, documentType), nil
	}
	return source, source.Size(), cmp.Or(req.Mime, documentType), nil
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
