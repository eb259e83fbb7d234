package kith

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"time"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/transport"
)

const (
	// maxTransferFailures limits the consecutive attempts of a transfer that make no progress.
	maxTransferFailures = 5
	// stallTimeout ends an attempt that moves no data. It allows time for the server to process an image.
	stallTimeout = time.Minute
)

// A File is a local file to upload.
type File struct {
	Path string
	Name string // default: the last element of Path
	Type string // the MIME type; default: detected by the server
	// Ref is optional, and resumes an upload of the same file. See [Client.Upload].
	Ref string
}

// upload is a file, and the properties that show whether it has changed.
type upload struct {
	File
	Size     int64
	Modified time.Time
}

// SendFile queues a message with a file, like [Client.Send]. The upload resumes after lost connections and restarts,
// so the file must stay unchanged until the message is sent. Later messages in the chat wait for it.
//
// If content is nil, the file is sent as a document. Otherwise, content is an image, a video, a voice message or a
// document whose Media is &api.Media{}, which the SDK fills in.
func (c *Client) SendFile(chatID uint64, file File, content *api.Content) (id string, err error) {
	u, err := newUpload(file)
	if err != nil {
		return "", err
	}
	content = cmp.Or(content, &api.Content{Type: &api.Content_File{File: &api.File{Name: u.Name, Media: &api.Media{}}}})
	if mediaOf(content) == nil {
		return "", newError(CodeInvalid, "the content has no Media for the file")
	}
	return c.enqueue(api.MessagesSend.MethodInfo, &api.SendRequest{ConversationId: chatID, Content: content}, &u)
}

// Upload uploads a file, such as a profile photo, and returns its ref. It resumes after brief network failures. If it
// fails after the upload has started, it still returns the ref: set File.Ref to continue later.
//
// Upload never encrypts. For an encrypted chat, use [Client.SendFile].
func (c *Client) Upload(ctx context.Context, file File) (ref string, err error) {
	u, err := newUpload(file)
	if err == nil {
		err = c.upload(ctx, &u, func() error { return nil })
	}
	return u.Ref, publicError(ctx, err)
}

// Download writes a sent message's file to w. It resumes after brief network failures.
func (c *Client) Download(ctx context.Context, w io.Writer, m Message) error {
	if mediaOf(m.Content).GetRef() == "" {
		return newError(CodeInvalid, "the message has no file")
	}
	return c.DownloadRef(ctx, w, mediaOf(m.Content).Ref, url.Values{"conversation_id": {fmt.Sprint(m.ChatID)}, "seq": {fmt.Sprint(m.Seq)}})
}

// DownloadRef is like [Client.Download] for any file, such as a thumbnail, a profile photo or part of an album.
// See docs/files.md for the query parameters.
func (c *Client) DownloadRef(ctx context.Context, w io.Writer, ref string, query url.Values) error {
	if isEncryptedRef(ref) {
		return c.downloadEncrypted(ctx, w, ref)
	}
	return publicError(ctx, c.download(ctx, "/v1/files/"+url.PathEscape(ref)+"?"+query.Encode(), 0, writerFunc(func(p []byte) (int, error) {
		n, err := w.Write(p)
		return n, storageError(err)
	})))
}

// download writes the file at target to w, from offset on.
func (c *Client) download(ctx context.Context, target string, offset int64, w io.Writer) error {
	return c.transfer(ctx, &offset, func(ctx context.Context, h transport.HTTP, progress io.Writer) error {
		body, err := h.Download(ctx, target, offset)
		if err != nil {
			return err
		}
		n, err := io.Copy(w, io.TeeReader(body, progress))
		offset += n
		return errors.Join(err, body.Close())
	})
}

func newUpload(file File) (u upload, err error) {
	if file.Path, err = filepath.Abs(file.Path); err != nil {
		return u, newError(CodeInvalid, "%w", err)
	}
	info, err := os.Stat(file.Path)
	if err != nil {
		return u, newError(CodeInvalid, "%w", err)
	}
	if !info.Mode().IsRegular() {
		return u, newError(CodeInvalid, "%s is not a regular file", file.Path)
	}
	file.Name = cmp.Or(file.Name, info.Name())
	return upload{file, info.Size(), info.ModTime()}, nil
}

// uploadItem uploads an outbox item's file. It stops if the item is discarded.
func (c *Client) uploadItem(ctx context.Context, q *queued) (*api.Media, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() { // Exits when ctx is canceled.
		for gone := range (Observable[bool]{c, c.ctx, &c.outboxChanged, func() bool { return c.findItem(q.ID) == nil }}).Watch(ctx) {
			if gone {
				cancel()
			}
		}
	}()
	if c.opts.Encryption != nil {
		if media, err := c.uploadEncrypted(ctx, q); media != nil || err != nil {
			return media, err
		}
	} else if err := c.refusePlaintext(ctx, q.Method, q.request); err != nil {
		return nil, err
	}
	u := *q.Upload
	err := c.upload(ctx, &u, func() error {
		_, err := c.updateItem(q.ID, func(q *queued) { q.Upload = new(u) })
		return err
	})
	return &api.Media{Ref: u.Ref}, err
}

// upload sends the part of a file that the server lacks. It calls created after it sets u.Ref.
func (c *Client) upload(ctx context.Context, u *upload, created func() error) error {
	file, err := os.Open(u.Path)
	if err != nil {
		return newError(CodeInvalid, "%w", err)
	}
	defer func() { _ = file.Close() }() // The file was only read.
	var offset int64
	return c.transfer(ctx, &offset, func(ctx context.Context, h transport.HTTP, progress io.Writer) (err error) {
		if err := u.checkUnchanged(file.Stat()); err != nil {
			return err
		}
		if u.Ref != "" {
			offset, err = h.UploadOffset(ctx, "/v1/uploads/"+u.Ref)
		}
		if u.Ref == "" || hasCode(err, CodeNotFound) || hasCode(err, CodeExpired) {
			if u.Ref, err = h.CreateUpload(ctx, u.Size, map[string]string{"filename": u.Name, "filetype": u.Type}); err == nil {
				err = created()
			}
		}
		if err == nil {
			err = appendRest(ctx, h, "/v1/uploads/"+u.Ref, io.NewSectionReader(file, 0, u.Size), offset, progress)
		}
		return resumableError(err)
	})
}

// checkUnchanged takes the result of a Stat of the file.
func (u *upload) checkUnchanged(info os.FileInfo, err error) error {
	if err != nil || info.Size() != u.Size || !info.ModTime().Equal(u.Modified) {
		return newError(CodeInvalid, "%s changed before it was uploaded", u.Path)
	}
	return nil
}

// appendRest uploads a file from offset on.
func appendRest(ctx context.Context, h transport.HTTP, target string, file *io.SectionReader, offset int64, progress io.Writer) error {
	if offset >= file.Size() {
		return nil
	}
	rest := io.NewSectionReader(file, offset, file.Size()-offset)
	return h.AppendUpload(ctx, target, offset, rest.Size(), io.TeeReader(rest, progress))
}

// resumableError makes an upload's error retryable if the upload can continue.
func resumableError(err error) error {
	resumable := []int{http.StatusRequestTimeout, http.StatusConflict, http.StatusLocked, http.StatusInsufficientStorage}
	if e, ok := errors.AsType[*transport.Error](err); ok && slices.Contains(resumable, e.Status) {
		return newError(CodeOverloaded, "%w", err)
	}
	return err
}

// transfer repeats attempt while it fails with retryable errors and *offset grows. An attempt is canceled if it writes
// nothing to progress for stallTimeout, or if the socket stalls.
func (c *Client) transfer(ctx context.Context, offset *int64, attempt func(ctx context.Context, h transport.HTTP, progress io.Writer) error) error {
	for failures, reached := 0, int64(0); ; c.backOff(ctx, &failures) {
		if err := cmp.Or(ctx.Err(), c.stoppedError()); err != nil {
			return err
		}
		err := c.withHTTP(ctx, func(h transport.HTTP) error {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			c.mu.Lock()
			transfers := c.transfers
			c.mu.Unlock()
			defer context.AfterFunc(transfers, cancel)()
			idle := time.NewTicker(probeDelay)
			defer idle.Stop()
			go c.requestProbes(ctx, idle.C)
			stall := time.AfterFunc(stallTimeout, cancel)
			defer stall.Stop()
			return attempt(ctx, h, writerFunc(func(p []byte) (int, error) {
				stall.Reset(stallTimeout)
				idle.Reset(probeDelay)
				return len(p), nil
			}))
		})
		if *offset > reached {
			failures = 0
			reached = *offset
		}
		if !isRetryable(err) || failures == maxTransferFailures {
			return err
		}
	}
}

// requestProbes requests a probe at each tick until ctx is done.
func (c *Client) requestProbes(ctx context.Context, ticks <-chan time.Time) {
	for ctx.Err() == nil {
		select {
		case <-ticks:
			c.needProbe.fire()
		case <-ctx.Done():
		}
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }
