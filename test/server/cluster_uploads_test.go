package server_test

import (
	"io"
	"net"
	"testing"
	"time"

	"kith.example/internal/server/servertest"
)

func TestClusterFiles_DiscardUnacknowledgedChunk(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	const half = 100 << 10
	refused := func(p httpClient, ref string, offset int) {
		p.patch(ref, offset, randomBytes(half), "Upload-Checksum", "sha1 AAAA").Want(p.t, 460, "")
	}
	for name, try := range map[string]func(t *testing.T, onA, onB, onC httpClient, ref string, file []byte){
		"the node that has refused it gets the next": func(t *testing.T, onA, onB, _ httpClient, ref string, file []byte) {
			refused(onA, ref, 0)
			onB.patch(ref, 0, file[:half]).Want(t, 204, "")
			onA.patch(ref, half, file[half:]).Want(t, 204, "")
		},
		"a third node asks one that has refused it": func(t *testing.T, onA, onB, onC httpClient, ref string, file []byte) {
			for i := range 8 { // Repeat, because node c asks its peers in no fixed order.
				refused(onA, ref, i*100)
				onB.patch(ref, i*100, file[i*100:][:50]).Want(t, 204, "")
				onC.patch(ref, i*100+50, file[i*100+50:][:50]).Want(t, 204, "")
			}
			onC.patch(ref, 800, file[800:]).Want(t, 204, "")
		},
		"it breaks off after another node has gone on": func(t *testing.T, onA, onB, _ httpClient, ref string, file []byte) {
			before := a.metric(t, "kith_files_received_bytes_total", "")
			conn := onA.stallUpload(ref, len(file), randomBytes(3*half))
			servertest.Eventually(t, "the bytes arrive", func() bool { return a.metric(t, "kith_files_received_bytes_total", "") > before })
			onB.patch(ref, 0, file[:half]).Want(t, 204, "")
			must(t, conn.(*net.TCPConn).CloseWrite())
			must(t, conn.SetReadDeadline(time.Now().Add(servertest.Timeout)))
			_, err := io.ReadFull(conn, make([]byte, 1)) // Wait until node a has finished the request.
			must(t, err)
			offset := onA.offset(ref)
			onA.patch(ref, offset, file[offset:]).Want(t, 204, "")
		},
	} {
		t.Run(name, func(t *testing.T) {
			onA := a.clientFor(t, "ann")
			onC := c.clientFor(t, "ann")
			file := randomBytes(4 * half)
			ref := onA.beginUpload(len(file))
			try(t, onA, b.clientFor(t, "ann"), onC, ref, file)
			onC.wantFile("/v1/files/"+ref, file)
		})
	}
}
