package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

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
	err = chownRootsFiles(dataDir, owner)
	if pathExists(filesDir) {
		err = errors.Join(err, chownRootsFiles(filesDir, owner))
	}
	if err != nil {
		return fmt.Errorf("give the restored files to the owner of %s: %w", dataDir, err)
	}
	return nil
}

// chownRootsFiles follows no symbolic link out of dir, because the new owner can create links there.
func chownRootsFiles(dir string, owner *syscall.Stat_t) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	err = fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if name == "lost+found" {
			return fs.SkipDir
		}
		info, err := entry.Info()
		if err != nil || info.Sys().(*syscall.Stat_t).Uid != 0 {
			return err
		}
		return root.Lchown(name, int(owner.Uid), int(owner.Gid))
	})
	return errors.Join(err, root.Close())
}
