package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestOnSameDisk_UsesNearestAncestor(t *testing.T) {
	dir := t.TempDir()
	if !OnSameDisk(dir, filepath.Join(dir, "not", "yet")) {
		t.Error("a missing directory is not on its parent's disk")
	}
	if OnSameDisk(dir, "/dev/missing") {
		t.Error("/dev is on the same disk as a temporary directory")
	}
}

func TestShareDisk_SeesThroughPartitionsAndVolumes(t *testing.T) {
	sys := t.TempDir()
	in := func(name string) string { return filepath.Join(sys, name) }
	for _, partition := range []string{"sda/sda1", "sda/sda2", "sdb/sdb1"} {
		if err := errors.Join(os.MkdirAll(in(partition), 0o700), os.WriteFile(in(partition+"/partition"), nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(os.MkdirAll(in("dm-0/slaves"), 0o700), os.Symlink("../../sda/sda2", in("dm-0/slaves/sda2"))); err != nil {
		t.Fatal(err)
	}
	for other, want := range map[string]bool{"sda/sda2": true, "dm-0": true, "sdb/sdb1": false, "network": false} {
		if got := shareDisk(in("sda/sda1"), in(other)); got != want {
			t.Errorf("shareDisk(sda1, %s) = %t, want %t", other, got, want)
		}
	}
}
