package chatexport

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

const jsonLinesGroup = `{"group":{"source_id":"g"}}` + "\n"

func TestRecords_AdjustOnlyTheWrongTime(t *testing.T) {
	at := func(year int, month time.Month, day, hour, minute int) int64 {
		return time.Date(year, month, day, hour, minute, 0, 0, time.UTC).UnixMilli()
	}
	two := fmt.Sprintf(`"at":%d`, at(2021, 3, 15, 10, 0))
	for _, year := range []int{2024, 2039} {
		chat := fmt.Sprintf("14/03/2021, 09:01 - Ann: One\n14/03/%d, 09:02 - Bob: Wrong clock\n", year) +
			"15/03/2021, 10:00 - Ann: Two\n20/06/2022, 10:00 - Ann: Three\n"
		wantRecords(t, parseText(chat, Options{}), `"group"`, `"One"`,
			fmt.Sprintf(`"Wrong clock"…"original_at":%d`, at(year, 3, 14, 9, 2)), `"warning"…line 2…time_adjusted`,
			two+`…"Two"}}}}`, fmt.Sprintf(`"at":%d…"Three"}}}}`, at(2022, 6, 20, 10, 0)))
	}
}

func TestRecords_AdjustARunLongerThanABatch(t *testing.T) {
	const wrong, right = 300, 400
	var file strings.Builder
	file.WriteString(jsonLinesGroup)
	for i := range wrong + right {
		at := 1_600_000_000_000 + i
		if i < wrong {
			at += 100_000_000_000
		}
		fmt.Fprintf(&file, `{"message":{"source_id":"%d","at":%d}}`+"\n", i, at)
	}
	adjusted := 0
	for _, r := range parseText(file.String(), Options{}) {
		if r.Message.GetOriginalAt() != 0 {
			adjusted++
		}
	}
	if adjusted != wrong {
		t.Errorf("adjusted %d messages, want %d", adjusted, wrong)
	}
}

func TestJSONLines_ChecksUnitsAndIDs(t *testing.T) {
	file := jsonLinesGroup + `{"message":{"source_id":"1","at":1700000000}}
{"message":{"source_id":"2","at":1700000000000,"edited_at":1700000005}}
{"message":{"source_id":"3","at":1700000001000}}
{"message":{"source_id":"4","at":1700000002000000}}
{"message":{"source_id":"5","at":1700000003000}}
{"message":{"source_id":"r","at":1700000002000},"thread_id":"3"}
{"message":{"source_id":"5","at":1700000004000}}
`
	wantRecords(t, parseText(file, Options{}), `"group"`, `line 2…invalid_record…at must be in Unix milliseconds`, `line 3…edited_at`, `"3"`,
		`"at":1700000001000,"original_at":1700000002000000`, `line 5…time_adjusted`, `"at":1700000003000}`, `"at":1700000002000}`,
		`line 8…duplicate_id`)
}

func TestRecords_ReportInvalidUTF8(t *testing.T) {
	wantRecords(t, parseText("14/03/2024, 09:01 - J\xf6rg: Hi\n", Options{})[2:], `"message"`, `line 1…invalid_encoding`)
}

func TestOpen_RejectsJunk(t *testing.T) {
	const count = 2 * maxInvalidRecords
	telegram := func(message string) map[string]string {
		return map[string]string{"result.json": `{"id":1,"messages":[` + strings.Repeat(message+",", count) + message + "]}"}
	}
	for i, files := range []map[string]string{
		telegram(`{}`),
		telegram(`7`),
		telegram(`{"type":"x"}`),
		telegram(`{"type":"service"}`),
		telegram(`{"date_unixtime":1}`),
		{"a.jsonl": jsonLinesGroup + strings.Repeat("x\n", count)},
		{"chat.txt": strings.Repeat("31/31/24, 10:00 - Ann: Hi\n", count)},
		{"channels.json": `[{"id":"C1","name":"a"}]`, "a/2024-01-01.json": "[" + strings.Repeat("{},", count) + "{}]"},
	} {
		if _, err := Open(writeZIP(t, "a.zip", files), Options{}); !errors.Is(err, ErrTooManyInvalid) {
			t.Errorf("Open of export %d = %v, want ErrTooManyInvalid", i, err)
		}
	}
}
