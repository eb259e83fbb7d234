package machine

import (
	"math"
	"testing"
)

func TestSocketBytes_CountsOneObjectPerCache(t *testing.T) {
	const slabinfo = `slabinfo - version: 2.1
TCPv6   48  48 2624 12 8 : tunables 0 0 0
TCP    154 923 2000 16 8 : tunables 0 0 0
filp  2580 449  256 16 1 : tunables 0 0 0
`
	if got := socketBytes(slabinfo, 4096); got != 2048+256 {
		t.Errorf("a socket takes %v bytes, want %d", got, 2048+256)
	}
	if got := socketBytes("", 4096); !math.IsNaN(got) {
		t.Errorf("without the file a socket takes %v bytes, want NaN", got)
	}
}
