package objects

import (
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

const (
	// attempts is the maximum number of tries per request. The single retry handles a connection that was
	// just closed. Further retries are left to callers, which know whether the request is still needed.
	attempts = 2
	// maxSecretBytes limits the size of the secret key file. AWS secret keys are 40 bytes.
	maxSecretBytes = 1024
)

// S3Config specifies an S3 bucket and its credentials.
type S3Config struct {
	// URL is the S3 endpoint without the bucket name, such as https://s3.eu-central-1.amazonaws.com.
	URL string `toml:"url"`
	// Bucket is the name of an existing bucket. If it has versioning, deleting an object deletes all its
	// versions.
	Bucket string `toml:"bucket"`
	// Prefix is a key prefix that lets several servers share a bucket.
	Prefix string `toml:"prefix"`
	// Region is the bucket's region. It defaults to the region in an AWS URL, and otherwise to us-east-1.
	Region string `toml:"region"`
	// VirtualHosted puts the bucket in the host name instead of the path, which stores such as Tencent COS
	// require. Amazon S3, Google Cloud Storage and Alibaba OSS are detected without it.
	VirtualHosted bool `toml:"virtual_hosted"`
	// AccessKey is the access key ID. It needs permission to put, get, delete and list objects in the
	// bucket. With versioning, it must also be able to list and delete versions.
	AccessKey string `toml:"access_key"`
	// SecretKeyFile is the path to a file that contains the secret access key. The file must be accessible
	// only to its owner.
	SecretKeyFile string `toml:"secret_key_file"`
}

// Set reports whether any field is set.
func (c S3Config) Set() bool { return c != S3Config{} }

var validPrefix = regexp.MustCompile(`^([A-Za-z0-9_-][A-Za-z0-9._-]{0,63}(/|$)){0,8}$`)

// Validate returns all problems with the settings, without using the disk or the network. The zero
// S3Config is valid. Errors never include values, in case a secret was put in the wrong field.
func (c S3Config) Validate() error {
	if !c.Set() {
		return nil
	}
	var faults []error
	need := func(ok bool, text string) {
		if !ok {
			faults = append(faults, errors.New(text))
		}
	}
	u, err := url.Parse(c.URL)
	need(err == nil && u.Hostname() != "" && (u.Scheme == "https" || u.Scheme == "http") &&
		strings.EqualFold(strings.TrimSuffix(c.URL, "/"), u.Scheme+"://"+u.Host),
		"url must be an endpoint such as https://s3.example.com, without credentials, a bucket or a path")
	need(err != nil || !c.VirtualHosted || net.ParseIP(u.Hostname()) == nil, "virtual_hosted requires a host name in url, not an IP address")
	need(s3utils.CheckValidBucketNameStrict(c.Bucket) == nil, "bucket must be 3 to 63 lowercase letters, digits, dots or hyphens")
	need(validPrefix.MatchString(c.Prefix), "prefix must be a path such as kith/files, using only letters, digits, dots, hyphens and underscores")
	need(c.AccessKey != "", "access_key is required")
	need(c.SecretKeyFile != "", "secret_key_file is required")
	return errors.Join(faults...)
}

// CheckSecret returns an error if SecretKeyFile is set but is unreadable, empty, too large or accessible
// to other users.
func (c S3Config) CheckSecret() (err error) {
	if c.SecretKeyFile != "" {
		_, err = readSecret(c.SecretKeyFile)
	}
	return err
}

// bucket implements Store on S3.
type bucket struct {
	client *minio.Core
	name   string
	prefix string // empty, or ends with a slash

	unversionedAt atomic.Pointer[time.Time] // when the bucket was last found to have no versions to delete
}

// S3 returns a Store backed by an S3 bucket. It reads the secret key file but makes no network requests.
func S3(c S3Config) (Store, error) { return newBucket(c, stallTimeout) }

func newBucket(c S3Config, stall time.Duration) (Store, error) {
	if !c.Set() {
		return nil, errors.New("s3: not configured")
	}
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("s3: %w", err)
	}
	secret, err := readSecret(c.SecretKeyFile)
	if err != nil {
		return nil, fmt.Errorf("s3: secret_key_file: %w", err)
	}
	u, _ := url.Parse(c.URL) // Checked by Validate.
	lookup := minio.BucketLookupAuto
	if c.VirtualHosted {
		lookup = minio.BucketLookupDNS
	}
	client, err := minio.NewCore(u.Host, &minio.Options{
		Creds:  credentials.NewStaticV4(c.AccessKey, secret, ""),
		Secure: u.Scheme == "https",
		// Without a region, the client would look it up, which requires an extra permission.
		Region:       cmp.Or(c.Region, s3utils.GetRegionFromURL(*u), "us-east-1"),
		Transport:    newTransport(stall),
		MaxRetries:   attempts,
		BucketLookup: lookup,
	})
	if err != nil {
		return nil, fmt.Errorf("s3: %w", err)
	}
	b := &bucket{client: client, name: c.Bucket}
	if c.Prefix != "" {
		b.prefix = strings.TrimSuffix(c.Prefix, "/") + "/"
	}
	return b, nil
}

// readSecret reads a secret key file. Its errors omit the path, in case the secret itself was configured
// by mistake.
func readSecret(path string) (string, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return "", errors.Unwrap(err)
	case !info.Mode().IsRegular() || info.Size() > maxSecretBytes:
		return "", errors.New("not a regular file, or too large to be a key")
	case info.Mode().Perm()&0o077 != 0:
		return "", fmt.Errorf("other users have access to the file (mode %04o); replace the key, or run `chmod 600` if you are sure that it was not exposed",
			info.Mode().Perm())
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return "", errors.Unwrap(err)
	}
	secret := strings.TrimSpace(string(text))
	if secret == "" {
		return "", errors.New("the file is empty")
	}
	return secret, nil
}

// Put uploads the file in a single request. Multipart uploads are resumable, but abandoned parts cost
// money and retain user content, so every Delete would have to search for them.
func (b *bucket) Put(ctx context.Context, name, path string) error {
	if err := check(ctx, name); err != nil {
		return err
	}
	return b.putFile(ctx, name, path)
}

func (b *bucket) putFile(ctx context.Context, key, path string) error {
	size, err := sizeOf(path)
	if err != nil {
		return wrapS3Error("put", err)
	}
	f, err := os.Open(path)
	if err != nil {
		return wrapS3Error("put", err)
	}
	defer f.Close()
	return b.put(ctx, key, f, size)
}

func (b *bucket) put(ctx context.Context, key string, body io.ReaderAt, size int64) error {
	// The server verifies the body against this signed checksum. Every S3 implementation supports MD5, but
	// only some support newer checksums or signed chunks.
	sum := md5.New()
	if _, err := io.Copy(sum, &exactReader{io.NopCloser(io.NewSectionReader(body, 0, size)), ctx, size}); err != nil {
		return wrapS3Error("put", err)
	}
	_, err := b.client.PutObject(ctx, b.name, b.prefix+key, io.NewSectionReader(body, 0, size), size,
		base64.StdEncoding.EncodeToString(sum.Sum(nil)), "", minio.PutObjectOptions{DisableContentSha256: true})
	return wrapS3Error("put", err)
}

func (b *bucket) Open(ctx context.Context, name string, offset, length int64) (io.ReadCloser, error) {
	if err := checkRange(ctx, name, offset, length); err != nil {
		return nil, err
	}
	// HTTP cannot express an empty range, so request the preceding byte instead, or the whole object at
	// offset 0.
	first := offset
	last := offset + length - 1
	if length == 0 {
		first = last
	}
	var options minio.GetObjectOptions
	if first >= 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-%d", first, last))
	}
	body, info, header, err := b.client.GetObject(ctx, b.name, b.prefix+name, options)
	switch answer := minio.ToErrorResponse(err); {
	case err == nil:
	case answer.Code == minio.NoSuchKey:
		return nil, wrapS3Error("open", ErrNotFound)
	case answer.StatusCode == http.StatusRequestedRangeNotSatisfiable:
		return nil, wrapS3Error("open", ErrDamaged)
	default:
		return nil, wrapS3Error("open", err)
	}
	switch {
	case info.Size < last-first+1 && first >= 0:
		err = ErrDamaged
	case first > 0 && !strings.HasPrefix(header.Get("Content-Range"), fmt.Sprintf("bytes %d-", first)):
		err = errors.New("the server returned the wrong byte range")
	default:
		return &exactReader{body, ctx, length}, nil
	}
	return nil, wrapS3Error("open", errors.Join(err, body.Close()))
}

func (b *bucket) Delete(ctx context.Context, name string) error {
	if err := check(ctx, name); err != nil {
		return err
	}
	return b.delete(ctx, name)
}

func (b *bucket) delete(ctx context.Context, key string) error {
	if done, err := b.deleteVersions(ctx, key); done || err != nil {
		return wrapS3Error("delete", err)
	}
	err := b.client.RemoveObject(ctx, b.name, b.prefix+key, minio.RemoveObjectOptions{})
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey { // Google Cloud Storage returns this error; AWS does not.
		return nil
	}
	return wrapS3Error("delete", err)
}

func (b *bucket) DeleteTenants(ctx context.Context, selected func(tenant string) bool) error {
	for dir := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix}) {
		if dir.Err != nil {
			return wrapS3Error("list", dir.Err)
		}
		if tenant, ok := strings.CutSuffix(strings.TrimPrefix(dir.Key, b.prefix), "/"); !ok || !selected(tenant) {
			continue
		}
		var failed error
		err := b.list(ctx, dir.Key, func(name string, _ int64, _ time.Time) bool {
			failed = b.delete(ctx, name)
			return failed == nil
		})
		if err = errors.Join(err, failed); err != nil {
			return err
		}
	}
	return wrapS3Error("list", ctx.Err())
}

func (b *bucket) List(ctx context.Context, yield func(name string, bytes int64, at time.Time) bool) error {
	return b.list(ctx, b.prefix, yield)
}

// list is like List for the objects whose full keys start with prefix.
func (b *bucket) list(ctx context.Context, prefix string, yield func(name string, bytes int64, at time.Time) bool) error {
	for o := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		if o.Err != nil {
			return wrapS3Error("list", o.Err)
		}
		name := strings.TrimPrefix(o.Key, b.prefix)
		if validName.MatchString(name) && !yield(name, o.Size, o.LastModified) {
			return nil
		}
	}
	return wrapS3Error("list", ctx.Err())
}

// pathStyleRefusals lists the error codes of stores that require virtual-hosted addresses: Tencent COS,
// Alibaba OSS, Huawei OBS and Volcengine TOS.
var pathStyleRefusals = []string{"PathStyleDomainForbidden", "SecondLevelDomainForbidden", "VirtualHostDomainRequired", "InvalidPathAccess"}

// wrapS3Error adds the action to err. It keeps only the status and code of an error response, because the
// message may echo the request's key and signature.
func wrapS3Error(action string, err error) error {
	if err == nil {
		return nil
	}
	if answer, ok := errors.AsType[minio.ErrorResponse](err); ok {
		advice := ""
		if slices.Contains(pathStyleRefusals, answer.Code) {
			advice = "; set virtual_hosted = true in the S3 settings"
		}
		return fmt.Errorf("s3: %s: the server returned %d %.64s%s", action, answer.StatusCode, answer.Code, advice)
	}
	if request, ok := errors.AsType[*url.Error](err); ok {
		err = request.Err
	}
	return fmt.Errorf("s3: %s: %w", action, err)
}
