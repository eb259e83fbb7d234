package kith

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/enginepb"
	"kith.example/sdk/go/transport"
)

// isEncryptedRef reports whether a file is in the engine's keeping.
func isEncryptedRef(ref string) bool { return strings.HasPrefix(ref, "kith-encrypted-") }

// uploadEncrypted encrypts and uploads an outbox item's file. It returns nil if the chat is not encrypted.
func (c *Client) uploadEncrypted(ctx context.Context, q *queued) (*api.Media, error) {
	u := q.Upload
	if err := u.checkUnchanged(os.Stat(u.Path)); err != nil {
		return nil, err
	}
	req := &enginepb.UploadRequest{
		ConversationId: chatOf(q.request),
		RequestId:      q.ID,
		Source:         u.Path,
		Bytes:          uint64(u.Size),
		Mime:           u.Type,
		Media:          q.request.(*api.SendRequest).Content.GetFile() == nil,
	}
	resp := &enginepb.UploadResponse{}
	if pass, err := c.callEngine(ctx, engineMethodPrefix+"Upload", req, resp); pass || err != nil {
		return nil, err
	}
	return &api.Media{Ref: resp.Ref, Mime: resp.Mime, Bytes: resp.Bytes}, nil
}

// downloadEncrypted writes a decrypted file to w.
func (c *Client) downloadEncrypted(ctx context.Context, w io.Writer, ref string) error {
	for offset := uint64(0); ; {
		part, err := callLocal[enginepb.ReadFileResponse](ctx, c, "ReadFile", &enginepb.ReadFileRequest{Ref: ref, Offset: offset})
		if err != nil {
			return err
		}
		if _, err := w.Write(part.Data); err != nil {
			return storageError(err)
		}
		offset += uint64(len(part.Data))
		if offset >= part.Bytes {
			return nil
		}
		if len(part.Data) == 0 {
			return newError(CodeDamaged, "the file ends after %d of %d bytes", offset, part.Bytes)
		}
	}
}

func (c *Client) serveTransfer(ctx context.Context, t *enginepb.Transfer, path string) error {
	if t.Upload {
		return c.sendEngineFile(ctx, t.Path, path)
	}
	return appendTo(path, func(file io.Writer) error {
		size, err := fileSize(path)
		if err != nil {
			return storageError(err)
		}
		return c.download(ctx, t.Path, int64(size), writerFunc(func(p []byte) (int, error) {
			if t.MaxBytes > 0 && size+uint64(len(p)) > t.MaxBytes {
				return 0, newError(CodeTooLarge, "the file is larger than %d bytes", t.MaxBytes)
			}
			n, err := file.Write(p)
			size += uint64(n)
			return n, storageError(err)
		}))
	})
}

// sendEngineFile continues the tus upload at target.
func (c *Client) sendEngineFile(ctx context.Context, target, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return storageError(err)
	}
	info, err := file.Stat()
	if err != nil {
		return storageError(errors.Join(err, file.Close()))
	}
	defer func() { _ = file.Close() }() // The file was only read.
	var offset int64
	return c.transfer(ctx, &offset, func(ctx context.Context, h transport.HTTP, progress io.Writer) (err error) {
		if offset, err = h.UploadOffset(ctx, target); err != nil {
			return resumableError(err)
		}
		return resumableError(appendRest(ctx, h, target, io.NewSectionReader(file, 0, info.Size()), offset, progress))
	})
}
