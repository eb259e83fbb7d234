package terms

import (
	"strings"

	"kith.example/actors/pb"
)

// changes returns the paragraphs that differ between two texts, in order. A paragraph that was
// replaced is one change.
func changes(before, after string) (all []*pb.TermsChange) {
	old, now := strings.Split(before, "\n\n"), strings.Split(after, "\n\n")
	common := lcsTable(old, now)
	var removed, added []string
	flush := func() {
		for i := range max(len(removed), len(added)) {
			c := &pb.TermsChange{}
			if i < len(removed) {
				c.Before = removed[i]
			}
			if i < len(added) {
				c.After = added[i]
			}
			all = append(all, c)
		}
		removed, added = nil, nil
	}
	i, j := 0, 0
	for i < len(old) || j < len(now) {
		switch {
		case i < len(old) && j < len(now) && old[i] == now[j]:
			flush()
			i = i + 1
			j = j + 1
		case j == len(now) || i < len(old) && common[i+1][j] >= common[i][j+1]:
			removed = append(removed, old[i])
			i++
		default:
			added = append(added, now[j])
			j++
		}
	}
	flush()
	return all
}

// lcsTable returns a table whose entry [i][j] is the length of the longest common subsequence of old[i:]
// and now[j:]. Its quadratic size is acceptable, because terms have at most a few hundred paragraphs.
func lcsTable(old, now []string) [][]uint16 {
	common := make([][]uint16, len(old)+1)
	for i := range common {
		common[i] = make([]uint16, len(now)+1)
	}
	for i := len(old) - 1; i >= 0; i-- {
		for j := len(now) - 1; j >= 0; j-- {
			common[i][j] = max(common[i+1][j], common[i][j+1])
			if old[i] == now[j] {
				common[i][j] = common[i+1][j+1] + 1
			}
		}
	}
	return common
}
