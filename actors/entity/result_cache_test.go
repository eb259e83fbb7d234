package entity

import "testing"

func TestWritesDialogs_CoversRowsAndRanges(t *testing.T) {
	ann := User(1, "ann")
	all := refKey(nil, ann)
	row := func(table uint32) []byte { return rowKey(nil, ann, table, Key{7}) }
	dialogs := uint32(dialogsTable[0])
	for name, c := range map[string]struct {
		write Write
		want  bool
	}{
		"a dialog":               {Write{Key: row(dialogs)}, true},
		"another table":          {Write{Key: row(dialogs + 1)}, false},
		"another kind of entity": {Write{Key: rowKey(nil, Conversation(1, ann.ID), dialogs, nil)}, false},
		"all rows of the user":   {Write{Key: all, End: prefixEnd(all)}, true},
		"a range into the table": {Write{Key: row(dialogs - 1), End: row(dialogs)}, true},
		"a range from the table": {Write{Key: row(dialogs), End: row(dialogs + 1)}, true},
		"a range before it":      {Write{Key: all, End: rowKey(nil, ann, dialogs, nil)}, false},
		"a range after it":       {Write{Key: row(dialogs + 1), End: prefixEnd(all)}, false},
	} {
		if user, got := WritesDialogs(&c.write); got != c.want || got && user != ann {
			t.Errorf("%s: WritesDialogs = %v, %t, want %t", name, user, got, c.want)
		}
	}
}
