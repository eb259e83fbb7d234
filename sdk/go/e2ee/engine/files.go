package engine

import (
	"cmp"
	"errors"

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
	Message: "the file is not a photo, video or sound whose metadata can be removed; send it as a document",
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
			uploaded, err = d.Upload(req.RequestId, func() (device.Plaintext, error) { return e.openSource(req) })
			return err
		})
	})
	return &pb.UploadResponse{Ref: uploaded.GetRef(), Mime: uploaded.GetMime(), Bytes: uploaded.GetBytes()}, err
}

// openSource implements device.Source. A document keeps the metadata that cannot be removed.
func (e *Engine) openSource(req *pb.UploadRequest) (device.Plaintext, error) {
	source := device.NewReader(int64(req.Bytes), func(offset int64, size int) ([]byte, error) {
		return host{e}.readSource(req.Source, offset, size)
	})
	file := device.Plaintext{Reader: source, Size: source.Size(), Mime: req.Mime}
	stripped, err := media.Strip(source, source.Size())
	if err != nil && !errors.Is(err, media.ErrUncleanable) {
		return file, err
	}
	if err == nil && !req.Original {
		file.Reader = stripped
		file.Size = stripped.Size
	}
	switch {
	case err == nil && stripped.IsPlayable:
		file.Mime = stripped.Mime
		file.Properties = device.Properties{Width: stripped.Width, Height: stripped.Height, DurationMs: uint32(stripped.Duration.Milliseconds())}
	case !req.Media:
		file.Mime = cmp.Or(req.Mime, documentType)
	case !req.Original:
		return file, errMetadata
	}
	return file, nil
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
