package device

import "testing"

func TestPaddedSize_FollowsPadme(t *testing.T) {
	for size, want := range map[int64]int64{0: 0, 1: 1, 2: 2, 8: 8, 9: 10, 100: 104, 1024: 1024, 1025: 1088, 1_000_000: 1_015_808} {
		if got := paddedSize(size); got != want {
			t.Errorf("paddedSize(%d) = %d, want %d", size, got, want)
		}
	}
}
