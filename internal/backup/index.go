package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"kith.example/actors/entity"
	"kith.example/storage/objects"
)

// A file is an entry in the index of a Set. An index is a sequence of JSON objects.
type file struct {
	Path     string `json:"path"` // relative to the backup directory
	Key      string `json:"key"`  // the object, which an earlier backup may have uploaded
	Bytes    int64  `json:"bytes"`
	Modified int64  `json:"modified"` // in Unix nanoseconds
	SHA256   string `json:"sha256"`   // in hex; empty in the full-copy format
}

func indexKey(uploadID string, set uint16) string {
	return fmt.Sprintf("%s%s/%d.index", objectsDir, uploadID, set)
}

// sets returns b.Sets, or the only set of a backup in the full-copy format.
func (b Info) sets() []Set {
	if b.Sets == nil {
		return []Set{{Shards: entity.AllShards, Files: b.Parts + 1, Bytes: b.Bytes}}
	}
	return b.Sets
}

// writeIndex uploads the index of a set, and returns its hash.
func (s *Bucket) writeIndex(ctx context.Context, uploadID string, set uint16, files []file) (hash string, err error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	for _, f := range files {
		if err := encoder.Encode(f); err != nil {
			return "", err
		}
	}
	sum := sha256.Sum256(text.Bytes())
	return hex.EncodeToString(sum[:]), s.s3.Put(ctx, indexKey(uploadID, set), text.Bytes())
}

// readIndex returns the files of one of b's sets. It fails unless the index is the one that the manifest describes.
func (s *Bucket) readIndex(ctx context.Context, b Info, set Set) (files []file, err error) {
	if b.Sets == nil {
		return s.listFullCopy(ctx, b)
	}
	key := indexKey(b.UploadID, set.Shards.First)
	body, err := s.s3.Get(ctx, key)
	if errors.Is(err, objects.ErrNotFound) {
		return nil, fmt.Errorf("%s is missing", key)
	} else if err != nil {
		return nil, err
	}
	defer body.Close() //nolint:errcheck // It was only read.
	hash := sha256.New()
	decoder := json.NewDecoder(io.TeeReader(body, hash))
	for {
		var f file
		err = decoder.Decode(&f)
		if err != nil || int64(len(files)) == set.Files {
			break
		}
		files = append(files, f)
	}
	if !errors.Is(err, io.EOF) || hex.EncodeToString(hash.Sum(nil)) != set.Index {
		return nil, fmt.Errorf("%s is unreadable, was altered, or belongs to another backup", key)
	}
	return files, nil
}

// listFullCopy returns the files that a backup in the full-copy format still has.
func (s *Bucket) listFullCopy(ctx context.Context, b Info) (files []file, err error) {
	dir := fullDataDir + b.UploadID + "/"
	keys, err := s.listKeys(ctx, dir)
	for key := range keys {
		files = append(files, file{Path: strings.TrimPrefix(key, dir), Key: key})
	}
	return files, err
}
