package server_test

import (
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
	"kith.example/storage/objects"
	"kith.example/storage/objects/objectstest"
)

func bucketSettings(c objects.S3Config) []string {
	return []string{"files.s3.url=" + c.URL, "files.s3.bucket=" + c.Bucket, "files.s3.access_key=" + c.AccessKey, "files.s3.secret_key_file=" + c.SecretKeyFile}
}

func (s *testServer) moveFiles() error {
	return (&cli.FilesMoveCmd{AdminFlags: s.adminFlags()}).Execute(io.Discard)
}

// filesOnDisk returns the paths of the node's objects.
func (s *testServer) filesOnDisk() []string {
	paths, _ := filepath.Glob(filepath.Join(s.Dir, datadir.Files, datadir.Objects, "*", "*", "*")) // The pattern is valid.
	return paths
}

func TestFilesMove_ResumesAndKeepsDamagedFile(t *testing.T) {
	t.Parallel()
	bucket := objectstest.NewServer(t)
	s := startServer(t, t.TempDir())
	s.clientFor(t, "ann").upload([]byte("damaged"), "")
	damaged := s.filesOnDisk()[0]
	ref := s.clientFor(t, "ann").upload([]byte("intact"), "")
	servertest.WantError(t, "a move without a bucket", s.moveFiles(), "files.s3 is not set")
	s.Close(t)
	flipMiddleBit(t, damaged)
	s = startServer(t, s.Dir, bucketSettings(bucket.Config)...)

	bucket.Stop()
	servertest.WantError(t, "a move during an outage", s.moveFiles(), "again to resume")
	s.clientFor(t, "ann").wantFile("/v1/files/"+ref, []byte("intact"))
	bucket.Start()
	servertest.WantError(t, "a move of a damaged file", s.moveFiles(), "damaged files remain")
	if got := s.filesOnDisk(); !slices.Equal(got, []string{damaged}) {
		t.Errorf("files on the disk = %q, want only %s", got, damaged)
	}
	s.clientFor(t, "ann").wantFile("/v1/files/"+ref, []byte("intact"))
}

func TestFilesMove_KeepsUploadsOfRollingRestart(t *testing.T) {
	t.Parallel()
	s3 := bucketSettings(objectstest.S3(t))
	a, b, c := startCluster(t)
	all := []*testServer{a, b, c}
	contents := map[string]string{}
	uploadAndRead := func(step string) {
		for _, s := range all {
			content := step + s.Host.Name()
			contents[s.clientFor(t, "ann").upload([]byte(content), "")] = content
		}
		for _, s := range all {
			for ref, content := range contents {
				s.clientFor(t, "ann").wantFile("/v1/files/"+ref, []byte(content))
			}
		}
	}
	uploadAndRead("before")
	for i, s := range all {
		servertest.WantError(t, "a move before all nodes have restarted", a.moveFiles(), "files.s3 is not set")
		s.Close(t)
		all[i] = s.restart(t, s3...)
		a = all[0]
		awaitHealthy(t, all...)
		uploadAndRead("after the restart of " + s.Config.Cluster.Name)
	}
	flipMiddleBit(t, a.filesOnDisk()[0]) // The other nodes have intact copies.
	if warnings := strings.Join(a.Host.Status().Warnings, " "); !strings.Contains(warnings, "Run kith files move") {
		t.Errorf("warnings = %q, want a reminder", warnings)
	}
	split := cli.ClusterSplitCmd{ClusterFlags: a.clusterFlags(), Onto: []string{"d"}}
	servertest.WantError(t, "a split before the move", split.Execute(io.Discard), "run kith files move first")
	must(t, all[1].moveFiles())
	uploadAndRead("after the move")
	for _, s := range all {
		if left := s.filesOnDisk(); left != nil {
			t.Errorf("%s still has %q", s.Host.Name(), left)
		}
	}
	must(t, (&cli.FilesCheckCmd{AdminFlags: a.adminFlags(), Read: true}).Execute(io.Discard))
}
