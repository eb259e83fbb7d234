package kith

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"kith.example/sdk/go/e2ee/enginepb"
	"kith.example/sdk/go/transport"
)

const (
	// metaBytes covers bbolt's two meta pages at any page size. Each commit changes one of them.
	metaBytes = 2 * 64 << 10
	// maxSnapshotAttempts limits how often a store is copied again because a client changed it meanwhile.
	maxSnapshotAttempts = 20
)

// PreviewOptions configures [Preview].
type PreviewOptions struct {
	URL        string             // as in Options
	Token      string             // a token for this device, which is never refreshed
	Encryption *EncryptionOptions // as in Options
	TLS        *tls.Config        // as in Options
}

// Preview decrypts the message of a push notification without a [Client]. It changes nothing in the store or on the
// server, so another process can have a client open. It reads a temporary copy of the store's database.
// On any error, show the notification's generic text.
func Preview(ctx context.Context, opts PreviewOptions, chatID, seq uint64) (Message, error) {
	if opts.Encryption == nil {
		return Message{}, newError(CodeInvalid, "PreviewOptions.Encryption is required")
	}
	claims, err := parseClaims(opts.Token)
	if err = errors.Join(err, opts.Encryption.check()); err != nil {
		return Message{}, toError(err)
	}
	folder := engineFolder(opts.Encryption.Directory, claims.identity)
	snapshot, err := os.MkdirTemp(folder, "preview-") // In the folder, so that signing out erases what a crash leaves.
	if err != nil {
		return Message{}, storageError(err)
	}
	defer func() { _ = os.RemoveAll(snapshot) }()
	server := previewServer{transport.HTTP{URL: strings.TrimSuffix(opts.URL, "/"), Token: opts.Token, Client: newHTTPClient(opts.TLS)}}
	defer server.Client.CloseIdleConnections()

	h := newEngineHost(ctx, server, time.Now)
	defer h.jobs.Wait()
	defer h.stop()
	openStore := func() (*engineStore, error) {
		if err := copyDatabase(filepath.Join(folder, engineRowsFile), filepath.Join(snapshot, engineRowsFile)); err != nil {
			return nil, storageError(err)
		}
		return openEngineStore(snapshot)
	}
	open := &enginepb.Open{UserId: claims.User, StoreKey: opts.Encryption.Key, Preview: true}
	h.start(opts.Encryption.NewEngine, openStore, open, func(error) {})
	found := &enginepb.FoundMessage{}
	if _, err := h.request(ctx, engineMethodPrefix+"Preview", &enginepb.MessageRequest{ConversationId: chatID, Seq: seq}, found); err != nil {
		return Message{}, publicError(ctx, err)
	}
	return previewOf(found)
}

func previewOf(found *enginepb.FoundMessage) (Message, error) {
	m := messageOf(decodeEvent(found.ConversationId, found.Message))
	if m == nil {
		return Message{}, &Error{Code: CodeNotFound, Reason: "preview_unavailable", Message: "the message has nothing to show"}
	}
	return *m, nil
}

// copyDatabase copies a bbolt file that another process may have locked. A transaction overwrites no live page, so
// the copy is consistent unless one commits meanwhile.
func copyDatabase(from, to string) error {
	for range maxSnapshotAttempts {
		before, err := readRange(from, 0, metaBytes)
		if err != nil {
			return err
		}
		if err := copyFile(from, to); err != nil {
			return err
		}
		after, err := readRange(from, 0, metaBytes)
		if err != nil || bytes.Equal(before, after) {
			return err
		}
	}
	return errors.New("the encryption store is changing too quickly")
}

func copyFile(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return errors.Join(err, source.Close())
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Close(), source.Close())
}

// previewServer answers the engine's calls over HTTP.
type previewServer struct{ transport.HTTP }

func (s previewServer) serveCall(ctx context.Context, call *enginepb.Call) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return s.Post(ctx, call.Method, "application/protobuf", call.Body)
}

func (previewServer) serveTransfer(context.Context, *enginepb.Transfer, string) error {
	return newError(CodeUnsupported, "a preview transfers no files")
}

func (previewServer) applyOutput(*engineHost, *enginepb.Output) {}
