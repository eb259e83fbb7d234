package backup

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/storage/objects"
)

// An Upload is a backup on its way to a bucket. One node calls Begin, a node of each replica set calls UploadSet,
// and the first node calls Finish or Abort. It can be sent to other nodes as JSON.
type Upload struct {
	Backup Info `json:"backup"`
	Base   Info `json:"base"` // the backup whose objects are reused; zero if there is none
}

// Begin starts the upload of b. existing must be sorted newest first.
func (s *Bucket) Begin(ctx context.Context, b Info, existing []Info) (Upload, error) {
	u := Upload{Backup: b}
	u.Backup.UploadID = b.At.UTC().Format(NameLayout) + "_" + rand.Text()
	// Retention keeps the newest undamaged backup, so the base outlives the upload.
	i := slices.IndexFunc(existing, func(old Info) bool { return old.Store == b.Store && !old.Damaged && old.At.Sub(b.At) <= maxClockSkew })
	if i >= 0 && existing[i].Sets != nil {
		u.Base = existing[i]
	}
	return u, s.s3.Put(ctx, uploadsDir+u.Backup.UploadID, nil)
}

// BaseSet returns the base's part with the given first shard, or the zero Set. Only its node can reuse its store
// files, because the nodes of a set have the same rows, but in different files.
func (u Upload) BaseSet(first uint16) Set {
	if i := slices.IndexFunc(u.Base.Sets, func(set Set) bool { return set.Shards.Has(first) }); i >= 0 {
		return u.Base.Sets[i]
	}
	return Set{}
}

// UploadSet uploads a replica set's backup directory, except for the files that the base already has.
func (s *Bucket) UploadSet(ctx context.Context, u Upload, node string, shards entity.ShardRange, dir string) (Set, error) {
	ctx, cancel := context.WithTimeout(ctx, uploadTimeout)
	defer cancel()
	set := Set{Shards: shards, Node: node}
	files, err := listFiles(dir)
	if err != nil {
		return set, err
	}
	base := u.BaseSet(shards.First)
	reusable, err := s.reusableFiles(ctx, u.Base, base)
	if err != nil {
		return set, err
	}
	err = inParallel(ctx, files, func(ctx context.Context, f *file) (err error) {
		old := reusable[f.Path]
		path := filepath.Join(dir, f.Path)
		if base.Node == node && f.Bytes == old.Bytes && f.Modified == old.Modified { // A hard link to the same file.
			f.SHA256 = old.SHA256
		} else if f.SHA256, err = hashFile(path); err != nil {
			return err
		}
		if f.SHA256 == old.SHA256 {
			f.Key = old.Key
			return nil
		}
		f.Key = fmt.Sprintf("%s%s/%d/%s", objectsDir, u.Backup.UploadID, shards.First, f.Path)
		return s.s3.PutFile(ctx, f.Key, path)
	})
	if err != nil {
		return set, err
	}
	var index []file
	for _, f := range files {
		index = append(index, *f)
		set.Files++
		set.Bytes += f.Bytes
		if f.Key != reusable[f.Path].Key {
			set.Uploaded += f.Bytes
		}
	}
	set.Index, err = s.writeIndex(ctx, u.Backup.UploadID, shards.First, index)
	return set, err
}

// reusableFiles returns the files of one of b's sets that are still in the bucket, by path.
func (s *Bucket) reusableFiles(ctx context.Context, b Info, set Set) (map[string]file, error) {
	if set.Index == "" {
		return nil, nil
	}
	files, _ := s.readIndex(ctx, b, set) // Without the index, all files are uploaded again.
	stored, err := s.listKeys(ctx, objectsDir)
	reusable := map[string]file{}
	for _, f := range files {
		if stored[f.Key] {
			reusable[f.Path] = f
		}
	}
	return reusable, err
}

// listFiles returns the files in dir, without their keys and hashes.
func listFiles(dir string) (files []*file, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		info, err := e.Info()
		if err == nil {
			files = append(files, &file{Path: path, Bytes: info.Size(), Modified: info.ModTime().UnixNano()})
		}
		return err
	})
	return files, err
}

func hashFile(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	hash := sha256.New()
	_, err = io.Copy(hash, f)
	return hex.EncodeToString(hash.Sum(nil)), errors.Join(err, f.Close())
}

var errBaseDeleted = errors.New("the previous backup was deleted during the upload; try again")

// Finish completes a backup by writing its manifest. After an error, call Abort.
//
// It checks the base after that write. So if the base is deleted at the same time, either DeleteUnused sees the new
// manifest and keeps the shared objects, or Finish fails.
func (s *Bucket) Finish(ctx context.Context, u Upload, sets []Set) error {
	b := u.Backup
	b.Sets = sets
	b.Parts = 0
	b.Bytes = 0
	if len(sets) > 1 {
		b.Revisions = map[uint16]uint64{}
		for _, set := range sets {
			b.Revisions[set.Shards.First] = set.Revision
		}
	}
	for _, set := range sets {
		b.Parts += set.Files - 1
		b.Bytes += set.Bytes
	}
	manifest, err := json.Marshal(b)
	if err != nil {
		return err
	}
	if err := s.requireBase(ctx, u); err != nil {
		return err
	}
	if err := s.s3.Put(ctx, manifestKey(b.Name), manifest); err != nil {
		return err
	}
	if err := s.requireBase(ctx, u); err != nil {
		return err
	}
	_ = s.s3.Delete(ctx, uploadsDir+b.UploadID) // A leftover mark expires.
	return nil
}

func (s *Bucket) requireBase(ctx context.Context, u Upload) error {
	if u.Base.UploadID == "" {
		return nil
	}
	base, err := s.readManifest(ctx, u.Base.Name)
	if errors.Is(err, objects.ErrNotFound) || err == nil && base.UploadID != u.Base.UploadID {
		return errBaseDeleted
	}
	return err
}

// abortTimeout limits the cleanup of a failed upload, which may delay a shutdown.
const abortTimeout = 5 * time.Second

// Abort removes a failed upload's manifest and mark, so that DeleteUnused removes its objects. If that fails, they are
// removed when the mark expires.
func (s *Bucket) Abort(u Upload) {
	ctx, cancel := context.WithTimeout(context.Background(), abortTimeout)
	defer cancel()
	if b, _ := s.readManifestAt(ctx, manifestKey(u.Backup.Name)); b.UploadID == u.Backup.UploadID { // On failure, b has no ID.
		_ = s.delete(ctx, b) // The backup may be incomplete, which a restore detects.
	}
	_ = s.s3.Delete(ctx, uploadsDir+u.Backup.UploadID) // See above.
}
