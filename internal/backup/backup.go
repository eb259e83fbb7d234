// Package backup stores, lists and expires backups in a directory or an S3 bucket.
//
// A backup consists of a store checkpoint, the uploaded files, the key fingerprints and a manifest. An
// encrypted backup also has the keyring and the encrypted signing keys, but never a key holder's key.
// Between backups, a Spool records each commit, and a Shipper moves it to the Log at the same destination.
// Package server creates backups, and package cli restores them.
package backup

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/dustin/go-humanize"

	"kith.example/actors/entity"
	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
)

const (
	// NameLayout is the time layout of default backup names, which use UTC.
	NameLayout = "2006-01-02-150405"
	// UnfinishedSuffix marks a backup directory that is being written or deleted.
	UnfinishedSuffix = ".unfinished"
	// S3Prefix precedes the name of a backup in the bucket, in Info.Location and on the command line.
	S3Prefix = "s3:"

	// MetaDir contains the manifest and the keys. It is a subdirectory because a restore copies all top-level
	// files into the store.
	MetaDir = "meta"

	manifestFile = MetaDir + "/backup.json"
)

// FormatTime returns a time as kith restore prints it, and as its --at flag accepts it.
func FormatTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// Info describes a backup. Its JSON encoding is the backup's manifest.
type Info struct {
	Name   string    `json:"name"`
	At     time.Time `json:"at"`      // start time
	Store  string    `json:"store"`   // store ID, shared by cluster nodes and restored copies
	Named  bool      `json:"named"`   // named by the operator; Config.Keep does not count it
	Parts  int64     `json:"parts"`   // number of files, excluding the manifest
	Bytes  int64     `json:"bytes"`   // total size, excluding the manifest
	TookMs int64     `json:"took_ms"` // includes the upload

	Damaged   bool  `json:"damaged,omitempty"`     // the store was damaged, or the manifest is unreadable
	LostFiles int64 `json:"lost_files,omitempty"`  // uploaded files that were missing or damaged
	FilesInS3 bool  `json:"files_in_s3,omitempty"` // uploaded files are in files.s3, and not in the backup

	// These fields are empty unless a log continues the backup.
	History     string            `json:"history,omitempty"`
	Revisions   map[uint16]uint64 `json:"revisions,omitempty"`   // by set ID; the checkpoint may be a little newer
	Ancestors   map[string]uint64 `json:"ancestors,omitempty"`   // the last revision that History has inherited from each earlier one
	LogBytes    int64             `json:"log_bytes,omitempty"`   // the sum of Segment.Total over the sets, at the start
	Destination string            `json:"destination,omitempty"` // where the server wrote it, and writes the log
	Node        string            `json:"node,omitempty"`
	Key         keyring.ID        `json:"key,omitempty"` // the active data key of Node

	UploadID string `json:"upload_id,omitempty"` // identifies the backup, and its directory in the bucket
	Sets     []Set  `json:"sets,omitempty"`      // only in a bucket, and not in the full-copy format
	Location string `json:"location,omitempty"`  // a path, or S3Prefix and the name; not stored

	manifestKey string // where it was found in a bucket
}

// A Set describes the part of a backup that one replica set has uploaded. A single server has one.
type Set struct {
	Shards   entity.ShardRange `json:"shards"`
	Node     string            `json:"node"`
	Files    int64             `json:"files"`
	Bytes    int64             `json:"bytes"`
	Uploaded int64             `json:"uploaded"` // bytes that no earlier backup had
	Index    string            `json:"index"`    // SHA-256 of the list of files, in hex

	Revision uint64 `json:"revision,omitempty"` // of the checkpoint; only with several sets
}

// WriteManifest measures the backup in dir, sets Parts and Bytes, and writes the manifest durably.
func (b *Info) WriteManifest(dir string) error {
	err := filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		file, err := e.Info()
		if err == nil {
			b.Parts++
			b.Bytes += file.Size()
		}
		return err
	})
	if err != nil {
		return err
	}
	text, err := json.Marshal(b)
	if err != nil {
		return err
	}
	return keyfile.Replace(filepath.Join(dir, manifestFile), text)
}

// ReadManifest reads the manifest of the backup in dir.
func ReadManifest(dir string) (b Info, err error) {
	text, err := keyfile.Read(filepath.Join(dir, manifestFile))
	if err == nil {
		err = json.Unmarshal(text, &b)
	}
	return b, err
}

// RequireSpace returns an error if the file system containing dir has fewer than bytes available.
func RequireSpace(dir string, bytes int64) error {
	usage, err := vfs.Default.GetDiskUsage(dir)
	if err == nil && usage.AvailBytes < uint64(bytes) {
		err = fmt.Errorf("not enough disk space in %s: %s free, %s needed", dir, humanize.IBytes(usage.AvailBytes), humanize.IBytes(uint64(bytes)))
	}
	return err
}
