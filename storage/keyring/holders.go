package keyring

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"time"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"kith.example/storage/keyfile"
)

// A Holder protects one share of the root key with a key of its own. Its errors never contain a secret.
type Holder interface {
	Wrap(ctx context.Context, share []byte) ([]byte, error)
	Unwrap(ctx context.Context, wrapped []byte) ([]byte, error)
}

// Holders is a set of holders, of which Threshold must answer to open a keyring.
type Holders struct {
	Threshold int
	ByName    map[string]Holder
}

// maxAnswerBytes limits what is read from a holder. A wrapped share is rarely larger than 2 KiB.
const maxAnswerBytes = 16 << 10

// A FileHolder is the path of a file with at least 32 bytes of random data, not counting surrounding white
// space. A file with a byte order mark is decoded first, because editors add one to a saved copy. The file's mode is
// not checked, because secret mounts and removable drives set their own.
type FileHolder string

const fileHolderPurpose = "key file"

// MakeKeyFile durably creates a key file with 64 hexadecimal digits. It does nothing if the file exists.
func MakeKeyFile(path string) error {
	return keyfile.Make(path, fmt.Appendf(nil, "%x\n", randomBytes(keyBytes)))
}

// Wrap implements Holder.
func (h FileHolder) Wrap(_ context.Context, share []byte) ([]byte, error) {
	key, err := h.read()
	if err != nil {
		return nil, err
	}
	return encrypt(decodeKey(key), fileHolderPurpose, share), nil
}

// Unwrap implements Holder.
func (h FileHolder) Unwrap(_ context.Context, wrapped []byte) ([]byte, error) {
	key, err := h.read()
	if err != nil {
		return nil, err
	}
	share, err := decrypt(decodeKey(key), fileHolderPurpose, wrapped)
	if err != nil { // An older keyring may have been wrapped with the byte order mark as a part of the key.
		share, err = decrypt(bytes.TrimSpace(key), fileHolderPurpose, wrapped)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", h, ErrWrongKey)
	}
	return share, nil
}

func (h FileHolder) read() ([]byte, error) {
	text, err := keyfile.Read(string(h))
	if err != nil {
		return nil, fmt.Errorf("read the key file: %w", err)
	}
	if len(decodeKey(text)) < keyBytes {
		return nil, fmt.Errorf("the key file %s must contain at least %d random bytes", h, keyBytes)
	}
	return text, nil
}

// decodeKey returns the key in a key file's content.
func decodeKey(text []byte) []byte {
	decoded, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), text)
	if err != nil || bytes.ContainsRune(decoded, utf8.RuneError) { // A binary key may start like a byte order mark.
		decoded = text
	}
	return bytes.TrimSpace(decoded)
}

// A commandHolder is a program and its arguments. It is run with "wrap" or "unwrap" appended, and converts
// its standard input to its standard output. Cloud key services are reached through their own CLIs, so the
// server links none of their SDKs.
type commandHolder []string

// commandWaitDelay is how long a command's child processes may keep its output open after it has ended.
const commandWaitDelay = time.Second

func (h commandHolder) Wrap(ctx context.Context, share []byte) ([]byte, error) {
	wrapped, err := h.run(ctx, "wrap", share)
	if bytes.Contains(wrapped, share) {
		return nil, fmt.Errorf("%s wrap did not encrypt its input", h[0])
	}
	return wrapped, err
}

func (h commandHolder) Unwrap(ctx context.Context, wrapped []byte) ([]byte, error) {
	return h.run(ctx, "unwrap", wrapped)
}

// run discards the command's standard error, because a traced script would print the share there.
func (h commandHolder) run(ctx context.Context, action string, input []byte) ([]byte, error) {
	var output limitedBuffer
	cmd := exec.CommandContext(ctx, h[0], append(slices.Clone(h[1:]), action)...)
	cmd.Stdin = bytes.NewReader(input)
	cmd.Stdout = &output
	cmd.WaitDelay = commandWaitDelay
	if err := cmd.Run(); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return nil, fmt.Errorf("run %s %s: %w", h[0], action, cmp.Or(ctx.Err(), err))
	}
	return output, nil
}

// A limitedBuffer accepts up to maxAnswerBytes.
type limitedBuffer []byte

func (b *limitedBuffer) Write(p []byte) (int, error) {
	if len(*b)+len(p) > maxAnswerBytes {
		return 0, io.ErrShortBuffer
	}
	*b = append(*b, p...)
	return len(p), nil
}
