package e2ee

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"strings"

	"filippo.io/age"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
)

const (
	refPrefix = "kith-encrypted-"
	// maxFileBytes limits an encrypted file, because it is processed in memory.
	maxFileBytes = 256 << 20
)

// A FileKey contains what a recipient needs to decrypt, check and delete a file.
type FileKey struct {
	Key         string `json:"key"`
	SHA256      []byte `json:"sha256"` // Of the encrypted file.
	Bytes       uint64 `json:"bytes"`  // The size before padding.
	DeleteToken string `json:"delete_token"`
}

// Upload encrypts and uploads a file of up to 256 MiB. Put ref in a Draft's content, and key in its Files.
// The caller must remove metadata such as EXIF first, because the server cannot.
func (d *Device) Upload(ctx context.Context, file []byte) (ref string, key FileKey, err error) {
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return "", key, err
	}
	padded := make([]byte, paddedSize(uint64(len(file))))
	copy(padded, file)
	sealed, err := seal(identity.Recipient(), padded)
	if err != nil {
		return "", key, err
	}
	if len(sealed) > maxFileBytes {
		return "", key, errors.New("the encrypted file exceeds 256 MiB")
	}
	begun := &pb.BeginEncryptedFileResponse{}
	if err := d.call(ctx, "EncryptedFiles.Begin", &pb.BeginEncryptedFileRequest{Bytes: uint64(len(sealed))}, begun); err != nil {
		return "", key, err
	}
	token, err := d.cfg.Token()
	if err == nil {
		err = client.UploadEncrypted(ctx, d.cfg.URL, token, begun.Id, int64(len(sealed)), bytes.NewReader(sealed))
	}
	sum := sha256.Sum256(sealed)
	return refPrefix + begun.Id, FileKey{identity.String(), sum[:], uint64(len(file)), begun.DeleteToken}, err
}

// paddedSize implements Padmé, which adds at most 12% and hides the low bits of a size.
// See https://petsymposium.org/2019/files/papers/issue4/popets-2019-0056.pdf.
func paddedSize(size uint64) uint64 {
	if size < 2 {
		return size
	}
	exponent := bits.Len64(size) - 1
	mask := uint64(1)<<(exponent-bits.Len(uint(exponent))) - 1
	return (size + mask) &^ mask
}

// Download downloads, checks and decrypts a file of a message.
func (d *Device) Download(ctx context.Context, ref string, key FileKey) ([]byte, error) {
	identity, err := age.ParseX25519Identity(key.Key)
	if err != nil {
		return nil, errors.New("the message has no valid key for the file")
	}
	token, err := d.cfg.Token()
	if err != nil {
		return nil, err
	}
	body, err := client.FetchEncrypted(ctx, d.cfg.URL, token, strings.TrimPrefix(ref, refPrefix))
	if err != nil {
		return nil, err
	}
	sealed, err := io.ReadAll(io.LimitReader(body, maxFileBytes))
	if err = errors.Join(err, body.Close()); err != nil {
		return nil, fmt.Errorf("download a file: %w", err)
	}
	if sum := sha256.Sum256(sealed); !bytes.Equal(sum[:], key.SHA256) {
		return nil, errors.New("the file does not match the hash in its message")
	}
	padded, err := unseal(identity, sealed)
	if err != nil {
		return nil, fmt.Errorf("decrypt a file: %w", err)
	}
	if key.Bytes > uint64(len(padded)) {
		return nil, errors.New("the file is shorter than its message says")
	}
	return padded[:key.Bytes], nil
}

// deleteUnusedFiles deletes the files of deleted secret messages. It gives up on a file that the server
// refuses to delete, since the ref and token come from the other user.
func (d *Device) deleteUnusedFiles(ctx context.Context) error {
	for ref, key := range d.unusedFiles {
		req := &pb.DeleteEncryptedFileRequest{Id: strings.TrimPrefix(ref, refPrefix), DeleteToken: key.DeleteToken}
		if err := d.call(ctx, "EncryptedFiles.Delete", req, &pb.DeleteEncryptedFileResponse{}); err != nil && !isInvalid(err) {
			return err
		}
		delete(d.unusedFiles, ref)
	}
	return nil
}
