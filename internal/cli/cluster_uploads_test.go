package cli

import (
	"io"
	"net"
	"testing"
	"time"
)

func TestAPieceThatWasNotAcknowledgedEndsInNoFile(t *testing.T) {
	a, b, c := trio(t)
	const half = 100 << 10
	refused := func(p sharer, ref string, offset int) {
		p.patches(ref, offset, noise(half), "Upload-Checksum", "sha1 AAAA").want(p.t, 460, "")
	}
	for name, try := range map[string]func(t *testing.T, onA, onB, onC sharer, ref string, file []byte){
		"the node that has refused it gets the next": func(t *testing.T, onA, onB, _ sharer, ref string, file []byte) {
			refused(onA, ref, 0)
			onB.patches(ref, 0, file[:half]).want(t, 204, "")
			onA.patches(ref, half, file[half:]).want(t, 204, "")
		},
		"a third node asks one that has refused it": func(t *testing.T, onA, onB, onC sharer, ref string, file []byte) {
			for i := range 8 { // It asks them in any order.
				refused(onA, ref, i*100)
				onB.patches(ref, i*100, file[i*100:][:50]).want(t, 204, "")
				onC.patches(ref, i*100+50, file[i*100+50:][:50]).want(t, 204, "")
			}
			onC.patches(ref, 800, file[800:]).want(t, 204, "")
		},
		"it breaks off after another node has gone on": func(t *testing.T, onA, onB, _ sharer, ref string, file []byte) {
			before := a.counted(t, "kith_files_received_bytes_total", "")
			conn := onA.stalls(ref, len(file), noise(3*half))
			soon(t, "the bytes arrive", func() bool { return a.counted(t, "kith_files_received_bytes_total", "") > before })
			onB.patches(ref, 0, file[:half]).want(t, 204, "")
			must(t, conn.(*net.TCPConn).CloseWrite())
			must(t, conn.SetReadDeadline(time.Now().Add(patience)))
			_, err := io.ReadFull(conn, make([]byte, 1)) // The node is done with it.
			must(t, err)
			offset := onA.offset(ref)
			onA.patches(ref, offset, file[offset:]).want(t, 204, "")
		},
	} {
		t.Run(name, func(t *testing.T) {
			onA, onC, file := a.sharer(t, "ann"), c.sharer(t, "ann"), noise(4*half)
			ref := onA.begins(len(file))
			try(t, onA, b.sharer(t, "ann"), onC, ref, file)
			onC.gets("/v1/files/"+ref, file)
		})
	}
}
