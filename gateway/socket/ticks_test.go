package socket

import (
	"os"
	"os/exec"
	"testing"

	"github.com/panjf2000/gnet/v2/pkg/pool/goroutine"
)

// Other tests start the pool, so this one runs in its own process.
func TestWorkerPool_StaysStopped(t *testing.T) {
	t.Parallel()
	const childVariable = "KITH_TEST_WORKER_POOL"
	if os.Getenv(childVariable) == "" {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), childVariable+"=1")
		if out, err := child.CombinedOutput(); err != nil {
			t.Errorf("%v: %s", err, out)
		}
		return
	}
	newFixture(t).dial()
	if !goroutine.DefaultWorkerPool.IsClosed() {
		t.Error("gnet's goroutine pool is running")
	}
}
