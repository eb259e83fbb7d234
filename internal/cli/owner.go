package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// lostAndFound is the directory that belongs to root at the top of a mounted file system.
const lostAndFound = "lost+found"

// giveToOwnerOf gives root's files in dataDir and filesDir, which may be empty, to the owner of dataDir. Otherwise a
// server that runs as that user could not open what root has restored.
func giveToOwnerOf(dataDir, filesDir string) error {
	info, err := os.Stat(dataDir)
	if err != nil || os.Geteuid() != 0 { // The caller has reported a directory that it could not create.
		return nil
	}
	owner := info.Sys().(*syscall.Stat_t)
	if owner.Uid == 0 {
		return nil
	}
	to := syscall.Credential{Uid: owner.Uid, Gid: owner.Gid}
	err = chownTree(dataDir, 0, to)
	if pathExists(filesDir) {
		err = errors.Join(err, chownTree(filesDir, 0, to))
	}
	if err != nil {
		return fmt.Errorf("give the restored files to the owner of %s: %w", dataDir, err)
	}
	return nil
}

// chownTree gives the files in dir that belong to the user from to a new owner. It follows no symbolic link out of
// dir, because the new owner can create links there.
func chownTree(dir string, from uint32, owner syscall.Credential) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	err = fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if name == lostAndFound {
			return fs.SkipDir
		}
		info, err := entry.Info()
		if err != nil || info.Sys().(*syscall.Stat_t).Uid != from {
			return err
		}
		return root.Lchown(name, int(owner.Uid), int(owner.Gid))
	})
	return errors.Join(err, root.Close())
}
