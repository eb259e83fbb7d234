package objects

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"
)

// probeDir holds the objects that Probe writes. No tenant can have this name.
const probeDir = "_kith-probe/"

// Probe tests a bucket by writing, reading, listing and deleting a small object. It reports whether the bucket kept
// a version of that object.
func Probe(ctx context.Context, c S3Config) (keepsDeleted bool, err error) {
	b, err := OpenBucket(c)
	if err != nil {
		return false, err
	}
	key := probeDir + rand.Text()
	if err := b.Put(ctx, key, []byte(key)); err != nil {
		return false, err
	}
	stored, readErr := b.s3.readProbe(ctx, key)
	listErr := b.List(ctx, probeDir, true, func(string) error { return nil })
	if err := cmp.Or(readErr, listErr, b.Delete(ctx, key)); err != nil {
		return false, err
	}
	left, err := b.s3.listVersions(ctx, key)
	if isRefusal(err) {
		return hasVersionID(stored), nil
	}
	return slices.ContainsFunc(left, func(v minio.ObjectInfo) bool { return !v.IsDeleteMarker }), wrapS3Error("list", err)
}

// readProbe checks that an object contains its own key.
func (b *bucket) readProbe(ctx context.Context, key string) (minio.ObjectInfo, error) {
	body, info, _, err := b.client.GetObject(ctx, b.name, b.prefix+key, minio.GetObjectOptions{})
	if err != nil {
		return info, wrapS3Error("get", err)
	}
	text, err := io.ReadAll(io.LimitReader(body, int64(len(key))+1))
	if err == nil && string(text) != key {
		err = errors.New("the server returned other content than was stored")
	}
	return info, wrapS3Error("get", errors.Join(err, body.Close()))
}

// NeedsVirtualHosted reports whether a request failed because S3Config.VirtualHosted is not set.
func NeedsVirtualHosted(err error) bool {
	return err != nil && slices.ContainsFunc(pathStyleRefusals, func(code string) bool { return strings.Contains(err.Error(), code) })
}
