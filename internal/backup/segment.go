package backup

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"github.com/klauspost/compress/zstd"
	"google.golang.org/protobuf/encoding/protowire"

	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
)

// A segment's content is a sequence of length-prefixed fields: its own key at the destination, and then the records.
// It is compressed with zstd, and sealed with the node's keyring. The key makes a renamed segment fail.

// maxSegmentBytes limits a segment when it is read. No spool can hold a larger one.
const maxSegmentBytes = MaxBacklogBytes

var errSegmentAltered = errors.New("it was altered or renamed")

var (
	compressor = sync.OnceValue(func() *zstd.Encoder {
		e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20)) // The options are valid.
		return e
	})
	decompressor = sync.OnceValue(func() *zstd.Decoder {
		d, _ := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(maxSegmentBytes)) // The option is valid.
		return d
	})
)

// putSegment stores records as s, whose Total it increases by their size. keys is nil on a server without encryption.
func (l Log) putSegment(ctx context.Context, set uint16, s *Segment, records [][]byte, keys *keyring.Keyring) error {
	size := 0
	for _, record := range records {
		size += protowire.SizeBytes(len(record))
	}
	body := make([]byte, 0, size)
	for _, record := range records {
		body = protowire.AppendBytes(body, record)
	}
	body = compressor().EncodeAll(body, make([]byte, 0, size/2))
	s.Total += int64(len(body))
	key := l.setDir(set) + s.name()
	data := compressor().EncodeAll(protowire.AppendString(nil, key), nil) // A decoder joins the two frames.
	data = append(data, body...)
	if keys != nil {
		data = keys.Seal(data)
	}
	return l.blobs.Put(ctx, key, data)
}

// readSegment returns the records of a segment.
func (l Log) readSegment(ctx context.Context, set uint16, s Segment, keys *keyring.Keyring) (records [][]byte, err error) {
	key := l.setDir(set) + s.name()
	data, err := readBlob(ctx, l.blobs, key, maxSegmentBytes)
	if err != nil {
		return nil, err
	}
	if keys != nil {
		data, err = keys.Unseal(data)
	}
	if err == nil {
		data, err = decompressor().DecodeAll(data, nil)
	}
	for err == nil && len(data) > 0 {
		field, n := protowire.ConsumeBytes(data)
		if err = protowire.ParseError(n); err == nil {
			records = append(records, field)
			data = data[n:]
		}
	}
	if err != nil || len(records) < 2 || string(records[0]) != key {
		return nil, errSegmentAltered
	}
	return records[1:], nil
}

// logKeys holds the files that WriteKeys creates, by name. Each node of a cluster has its own keyring, and keys change
// between checkpoints, so the log stores the keys of its segments.
type logKeys map[string][]byte

// maxLogKeysBytes limits a logKeys when it is read. It holds the signing keys of 100,000 tenants.
const maxLogKeysBytes = 64 << 20

// logKeysID returns a nonzero ID that changes with the active key and with the signing keys.
func logKeysID(keys *keyring.Keyring, signing map[string][]byte) uint64 {
	text, _ := json.Marshal(signing) // The type cannot fail to encode.
	sum := sha256.Sum256(append(text, keys.Active().Secret...))
	return binary.BigEndian.Uint64(sum[:]) | 1
}

func (l Log) keysKey(id uint64) string { return fmt.Sprintf("%s%s%x", l.dir, logKeysDir, id) }

func (l Log) putKeys(ctx context.Context, id uint64, keys *keyring.Keyring, signing map[string][]byte) error {
	text, _ := json.Marshal(logKeys{keyring.FileName: keys.Encode(), filepath.Base(signingKeysFile): sealSigningKeys(keys, signing)}) // The type cannot fail to encode.
	return l.blobs.Put(ctx, l.keysKey(id), text)
}

// readKeys unlocks the keys with an ID. scratch is a directory for temporary files.
func (l Log) readKeys(ctx context.Context, id uint64, holders keyring.Holders, scratch string) (*keyring.Keyring, map[string][]byte, error) {
	text, err := readBlob(ctx, l.blobs, l.keysKey(id), maxLogKeysBytes)
	if err != nil {
		return nil, nil, err
	}
	var files logKeys
	if json.Unmarshal(text, &files) != nil {
		return nil, nil, keyring.ErrDamaged
	}
	dir, err := os.MkdirTemp(scratch, "keys")
	if err != nil {
		return nil, nil, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // The caller deletes scratch.
	for _, path := range []string{filepath.Join(MetaDir, keyring.FileName), signingKeysFile} {
		if err := keyfile.Make(filepath.Join(dir, path), files[filepath.Base(path)]); err != nil {
			return nil, nil, err
		}
	}
	keys, err := keyring.Open(ctx, filepath.Join(dir, MetaDir), holders)
	if err != nil {
		return nil, nil, err
	}
	signing, err := ReadSigningKeys(dir, keys)
	return keys, signing, err
}
