package backup

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestExpired_SparesRecentNamedAndLastGoodBackups(t *testing.T) {
	now := time.Now()
	config := Config{Keep: 2, MaxAge: 30 * time.Hour}
	// Each backup is written as its age in hours, optionally followed by a property, as in "1,named".
	for _, c := range []struct {
		backups, want string
		onPeer        time.Time
	}{
		{backups: "1 2 3 4", want: "3 4"},
		{backups: "1 31", want: "31"},
		{backups: "40 41", want: "41"},
		{backups: "40 41", want: "40 41", onPeer: now},
		{backups: "1 2", onPeer: now},
		{backups: "1,named 2 3 29,named 31,named", want: "31,named"},
		{backups: "40,named 41,named", want: "41,named"},
		{backups: "1,damaged 40,named"},
		{backups: "1,other 2,other 40 50,other"},
		{backups: "1,damaged 2,damaged 40 41", want: "41"},
		{backups: "1,lost 2,lost 3,lost 40 41", want: "3,lost 41"},
		{backups: "40,lost 41"},
		{backups: "-99 -98 1 2"},
	} {
		var all []Info
		for name := range strings.FieldsSeq(c.backups) {
			age, is, _ := strings.Cut(name, ",")
			hours, _ := strconv.Atoi(age)
			all = append(all, Info{
				Name: name, At: now.Add(-time.Duration(hours) * time.Hour), Named: is == "named", Damaged: is == "damaged",
				Store: map[string]string{"other": "other"}[is], LostFiles: map[string]int64{"lost": 1}[is],
			})
		}
		var got []string
		for _, b := range config.Expired(all, "", now, c.onPeer) {
			got = append(got, b.Name)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("Expired(%s) = %v, want %q", c.backups, got, c.want)
		}
	}
}
