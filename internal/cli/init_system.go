package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"kith.example/internal/backup"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/storage/keyfile"
)

// These match deploy/kith.service.
const (
	systemConfigFile = "/etc/kith/kith.toml"
	systemUser       = "kith"
	systemDropIn     = "/etc/systemd/system/kith.service.d/backups.conf"
)

// hiddenFromUnit lists the directories that the unit's ProtectHome and PrivateTmp hide.
var hiddenFromUnit = []string{"/home", "/root", "/run/user", "/tmp", "/var/tmp"}

// unitUser returns the user of the systemd unit if root is setting that unit up, and otherwise nil.
func (c *InitCmd) unitUser() *syscall.Credential {
	account, err := user.Lookup(systemUser)
	if err != nil || os.Geteuid() != 0 || c.File != systemConfigFile {
		return nil
	}
	uid, _ := strconv.ParseUint(account.Uid, 10, 32) // IDs are decimal on Unix.
	gid, _ := strconv.ParseUint(account.Gid, 10, 32)
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
}

// giveToSystemUser lets the systemd service read the files that root has created for it, and record its store's ID.
func (c *InitCmd) giveToSystemUser(private ...string) error {
	owner := c.unitUser()
	if owner == nil {
		return nil
	}
	err := keyfile.Make(storeIDFile(c.File), nil)
	for _, path := range append(private, storeIDFile(c.File)) {
		err = errors.Join(err, os.Lchown(path, int(owner.Uid), int(owner.Gid)))
	}
	return errors.Join(err, os.Chown(c.File, 0, int(owner.Gid)), os.Chmod(c.File, 0o640))
}

// makeBackupDir creates dir, and tests that the server can write to it.
func (c *InitCmd) makeBackupDir(dir string) error {
	owner := c.unitUser()
	if owner == nil {
		return backup.ProbeDir(dir)
	}
	if err := errors.Join(checkVisibleToUnit(dir), os.MkdirAll(filepath.Dir(dir), 0o755)); err != nil {
		return err
	}
	if err := backup.ProbeDir(dir); err != nil {
		return err
	}
	if err := takeOverBackupDir(dir, *owner); err != nil {
		return err
	}
	test := exec.Command("test", "-w", dir)
	test.SysProcAttr = &syscall.SysProcAttr{Credential: owner}
	if test.Run() != nil {
		return fmt.Errorf("the user %s cannot write to %s; check the permissions of the directories above it", systemUser, dir)
	}
	return nil
}

func checkVisibleToUnit(dir string) error {
	for _, hidden := range hiddenFromUnit {
		if strings.HasPrefix(dir+"/", hidden+"/") || datadir.Contains(hidden, dir) {
			return fmt.Errorf("the systemd unit cannot see %s; mount the disk elsewhere, such as in /mnt", hidden)
		}
	}
	return nil
}

// takeOverBackupDir gives dir to owner, unless it holds something other than backups. The backups of a lost machine
// may belong to another user ID.
func takeOverBackupDir(dir string, owner syscall.Credential) error {
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	from := info.Sys().(*syscall.Stat_t).Uid
	if from == owner.Uid {
		return nil
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	isUsed := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != lostAndFound })
	if isUsed && !pathExists(filepath.Join(dir, datadir.ErasedFile)) {
		return fmt.Errorf("%s has other files; choose a new directory, such as %s", dir, filepath.Join(dir, "kith"))
	}
	return chownTree(dir, from, owner)
}

// prepareBackupDir lets the systemd unit, which can otherwise write only to the data directory, write to backup.dir.
func (c *InitCmd) prepareBackupDir(cfg config.Config) error {
	if cfg.Backup.Dir == "" || !filepath.IsAbs(cfg.Backup.Dir) || c.unitUser() == nil {
		return nil
	}
	if err := c.makeBackupDir(cfg.Backup.Dir); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(systemDropIn), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(systemDropIn, []byte(backupsDropIn(cfg.Backup.Dir)), 0o644); err != nil || !pathExists("/run/systemd/system") {
		return err
	}
	if text, err := exec.Command("systemctl", "daemon-reload").CombinedOutput(); err != nil {
		return fmt.Errorf("systemctl daemon-reload: %w: %s", err, bytes.TrimSpace(text))
	}
	return nil
}

// backupsDropIn returns the unit's settings for a backup directory. With "-", a failed backup disk does not keep the
// server from starting.
func backupsDropIn(dir string) string {
	return "# Written by kith init. Keep the directory the same as backup.dir.\n" +
		"[Unit]\nAfter=remote-fs.target\n\n[Service]\nReadWritePaths=" + strconv.Quote("-"+strings.ReplaceAll(dir, "%", "%%")) + "\n"
}
