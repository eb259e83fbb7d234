package chatexport

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

// withMarks replaces ^ with the left-to-right mark, and ¬ with the right-to-left mark.
var withMarks = strings.NewReplacer("^", leftToRight, "¬", rightToLeft).Replace

func TestWhatsApp_KeepsNamesWithQuotationMarks(t *testing.T) {
	for _, name := range []string{`ד"ר לוי`, `Sam 6'2"`, `Ann "Annie" Lee`, `"Big Al`, `Jo”`, `Кафе «Луна»`, `山田「部長」`} {
		m := parseText("14/03/2024, 09:02 - "+name+": Yes, all clear", Options{})[1].Message
		if m.GetAuthor().GetName() != name || m.Content.GetText().GetText() != "Yes, all clear" {
			t.Errorf("the message of %s = %v", name, m)
		}
	}
}

func TestWhatsApp_ShowsTheTextOfProbableNotices(t *testing.T) {
	for line, want := range map[string]string{
		"[14/03/2024, 09:01:00] Ann: ^Meet at nine":               `line 1…probable_notice…Ann: Meet at nine`,
		"[14/03/2024, 09:01:00] Ann: ^Ann is late":                `probable_notice…Ann is late`,
		"[14/03/2024, 09:01:00] Ann: ^Missed voice call":          `service_message`,
		"[14/03/2024, 09:01:00] Ann: ¬שלום":                       `"message"…שלום`,
		`14/03/2024, 09:01 - Ann vaihtoi aiheeksi ”a: b”`:         `probable_notice…a: b`,
		`14/03/2024, 09:01 - Ann a renommé le groupe en « a: b »`: `"skipped"`,
		`14/03/2024, 09:01 - Ann把群名改成“a: b”`:                      `"skipped"`,
	} {
		wantRecords(t, parseText(withMarks(line), Options{}), `"group"`, want)
	}
}

func TestWhatsApp_LeavesOutFormerMembers(t *testing.T) {
	const android = "2024-03-14 09:00 - Ann: a\n2024-03-14 09:01 - Bob: b\n2024-03-14 09:02 - Cy: c\n"
	const iOS = "[14.3.2024, 9:00:00] Ann: a\n[14.3.2024, 9:01:00] Bob: b\n[14.3.2024, 9:02:00] Cy: c\n"
	const hebrew = "[14.3.2024, 8:00:00] Club: ¬ההודעות והשיחות מוצפנות מקצה לקצה.\n" + iOS
	for _, c := range []struct {
		chat    string
		members string
		warned  string
	}{
		{iOS + "[14.3.2024, 9:03:00] Bob: ¬Bob יצא/ה", "ann cy", ""},
		{iOS + "[14.3.2024, 9:03:00] Cy: ^Cy changed the group name to “Two weeks left”", "ann bob cy", ""},
		{iOS + "[14.3.2024, 9:03:00] Cy: ^Ann removed Cy", "ann bob", ""},
		{hebrew + "[14.3.2024, 9:03:00] Club: ¬Bob יצא/ה", "ann cy", ""},
		{hebrew + "[14.3.2024, 9:03:00] Club: ¬Ann צירף/ה את Di\n[14.3.2024, 9:04:00] Di: hi", "ann bob cy", ""},
		{android + "2024-03-14 09:03 - +44 7700 900123 changed to +44 7700 900999\n2024-03-14 09:04 - +44 7700 900999: hi", "ann bob cy", "+44"},
		{hebrew + "[14.3.2024, 9:03:00] Club: ¬أضاف Ann Di\n[14.3.2024, 9:04:00] Di: hi", "ann bob cy", ""},
		{android + "2024-03-14 09:03 - Ann removed you", "ann bob cy", "The"},
		{android + "2024-03-14 09:03 - You left\n2024-03-14 09:04 - Ann: d", "ann bob cy", ""},
		{android + "2024-03-14 09:03 - Bob lämnade\n2024-03-14 09:04 - Ann tog bort Cy", "ann", ""},
		{android + `2024-03-14 09:03 - Ann changed the subject from "a" to "Bob left"`, "ann bob cy", ""},
		{android + "2024-03-14 09:03 - Bob a été retiré(e)", "ann cy", ""},
		{android + "2024-03-14 09:03 - Bob poistui", "ann cy", "Bob"},
		{android + "2024-03-14 09:03 - Ann poisti käyttäjän Cy", "bob", "Ann Cy"},
		{android + "2024-03-14 09:03 - Ann poisti käyttäjän Cy\n2024-03-14 09:04 - Ann: d", "ann bob", "Cy"},
		{android + "2024-03-14 09:03 - Bob wurde von Ann entfernt", "cy", "Ann Bob"},
		{android + "2024-03-14 09:03 - Bob wurde von Ann entfernt\n2024-03-14 09:04 - Ann: d", "ann cy", "Bob"},
		{android + "2024-03-14 09:03 - Bob poistui\n2024-03-14 09:04 - Bob: back", "ann cy", "Bob"},
		{android + "2024-03-14 09:03 - Bob left\n2024-03-14 09:04 - Ann added Bob", "ann bob cy", ""},
		{android + "2024-03-14 09:03 - Bob left\n2024-03-14 09:04 - Your security code with Bob changed", "ann cy", ""},
		{android + "2024-03-14 09:03 - Bob Ray: hi\n2024-03-14 09:04 - Bob Ray left", "ann bob cy", ""},
		{android + "2024-03-14 09:03 - Ann added Di\n2024-03-14 09:04 - Di: hi", "ann bob cy", ""},
	} {
		users := map[string]string{"Ann": "ann", "Bob": "bob", "Cy": "cy", "Di": "di", "+44 7700 900999": "ed"}
		records := parseText(withMarks(c.chat), Options{Users: users})
		var warned []string
		for _, r := range records {
			if r.Warning != nil {
				warned = append(warned, strings.Fields(r.Warning.Detail)[0])
			}
			if strings.Contains(r.Message.GetContent().GetText().GetText(), "Bob") {
				t.Errorf("a notice became the message %v", r.Message)
			}
		}
		if got := records[0].Group.MemberIds; !slices.Equal(got, strings.Fields(c.members)) || strings.Join(warned, " ") != c.warned {
			t.Errorf("%q has the members %v and warns about %v, want %s and %q", c.chat, got, warned, c.members, c.warned)
		}
	}
}

func TestWhatsApp_FindsWhereMembersJoined(t *testing.T) {
	// Each chat follows a message from Ann. In want, + is a join and ? a warning.
	for chat, want := range map[string]string{
		"Ann added Bob|Bob: b":                                  "ann a +bob b",
		"Bob joined using this group's invite link|Bob: b":      "ann a +bob b",
		"You added Bob and Cy|Bob: b|Cy: c":                     "ann a +bob +cy b c",
		"Zed added Bob and Cy|Bob: b|Cy: c":                     "ann a +bob +cy b c",
		"Bob and Cy were added|Bob: b|Cy: c":                    "ann a +bob +cy b c",
		"Ann added Zed|Bob added you|Bob: b":                    "ann bob a b",
		"Ann hat Zed hinzugefügt|Bob: b":                        "ann bob a b",
		"Bobを追加しました|Bob: b":                                     "ann a +bob b ?Bob",
		"Ann lisäsi henkilön Bob|Ann: a|Bob: b":                 "ann a +bob a b ?Bob",
		"Ann added Bob|Bob: b|Bob left":                         "ann a b -bob",
		"Ann added Bob|Ann: a":                                  "ann a a -bob",
		"Bob: b|Cy: c|You removed Bob and Cy":                   "ann a b c -bob -cy",
		"Bob: b|Bob left|Ann added Bob|Ann: a":                  "ann bob a b a",
		"Bob: b|Bob left|Ann: a|Ann added Bob":                  "ann a b a +bob ?Bob",
		"Bob: b|Ann: a|Ann added Bob|Ann: a":                    "ann a b a +bob a ?Bob",
		"Bob: b|Bob left|Ann: a|Bob: b":                         "ann a b a +bob b ?Bob",
		"Bob left|Ann: a|Bob joined|Bob left|Bob joined|Bob: b": "ann a a +bob b ?Bob",
	} {
		file := strings.ReplaceAll("|Ann: a|"+chat, "|", "\n2024-03-14 09:00 - ")[1:]
		records := parseText(file, Options{Users: map[string]string{"Ann": "ann", "Bob": "bob", "Cy": "cy"}})
		got := records[0].Group.MemberIds
		for _, r := range records {
			for _, user := range r.Joiners {
				got = append(got, "+"+user)
			}
			if r.Message != nil {
				got = append(got, r.Message.Content.GetText().GetText())
			}
			if r.Warning != nil {
				got = append(got, "?"+strings.Fields(r.Warning.Detail)[0])
			}
		}
		for _, user := range records[0].Readers.Former {
			got = append(got, "-"+user)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s = %v, want %s", chat, got, want)
		}
	}
}

func TestWhatsApp_KeepsItsSourceIDs(t *testing.T) {
	const pasted = "[14/03/2024, 09:01:00] Ann: He wrote:\n[14/03/2024, 09:02:10] Bob: Yes"
	if a, b := parseText(pasted+"\r\n", Options{})[1].Message, parseText(pasted+"\n", Options{})[1].Message; a.SourceId != b.SourceId {
		t.Errorf("a message has the ID %s with its pasted line, and %s without", a.SourceId, b.SourceId)
	}
	group := parseText("14/03/2024, 09:01 - Ann: Missed voice call\n14/03/2024, 09:02 - Ann: Hi", Options{})[0].Group
	if want := "whatsapp:" + digest("2024-03-14 09:01:00", "Ann", "Missed voice call"); group.SourceId != want {
		t.Errorf("a chat that starts with a call has the ID %s, want %s", group.SourceId, want)
	}
}

func TestWhatsApp_KeepsPastedLinesInTheirMessage(t *testing.T) {
	const first = "[14/03/2024, 09:01:00] Ann: This is what the landlord wrote:"
	const second = "[14/03/2024, 09:02:10] Bob: I will pay for the window"
	opts := Options{Users: map[string]string{"Bob": "bob"}}
	for _, pasted := range []string{second, "[02/03/2024, 18:30:10] Bob: I will pay for the window"} {
		records := parseText(first+"\n"+pasted+"\r\n", opts)
		wantRecords(t, records, `"group"`, `"name":"Ann"…wrote:\n`+pasted, `"warning"…line 2…pasted_message`)
		if members := records[0].Group.MemberIds; len(members) > 0 {
			t.Errorf("the members are %v, want none", members)
		}
	}
	for _, file := range []string{first + "\n" + second + "\n", first + "\r\n" + second, first + "\r\nfrom Windows\n" + second + "\n"} {
		wantRecords(t, parseText(file, opts), `"group"`, `"name":"Ann"`, `"user_id":"bob"`)
	}
}

func TestWhatsApp_TellsPlaceholdersFromTypedText(t *testing.T) {
	for text, want := range map[string]string{
		"Missed voice call":        "service_message",
		"Missed group video call":  "service_message",
		"Waiting for this message": "service_message",
		"live location shared":     "service_message",
		"<Media omitted>":          "media_omitted",
		"<Medien ausgeschlossen>":  "media_omitted",
		"<メディアなし>":                 "media_omitted",
		"Missed voice call, sorry": `"text":"Missed voice call, sorry"`,
		"<social media>":           `"text":"<social media>"`,
		"<спойлер>":                `"text":"<спойлер>"`,
	} {
		wantRecords(t, parseText(strings.Repeat("14/03/2024, 09:01 - Ann: "+text+"\n", 2), Options{}), `"group"`, want, want)
	}
	const unknown = `probable_notice…Hakuna faili`
	wantRecords(t, parseText(strings.Repeat("14/03/2024, 09:01 - Ann: <Hakuna faili>\n", 3), Options{}), `"group"`, unknown, unknown, unknown)
}

func TestWhatsApp_ReadsTheJapaneseCalendar(t *testing.T) {
	for date, want := range map[string]string{"3/18/R4": "2022-03-18", "R4/03/18": "2022-03-18", "令和4/03/18": "2022-03-18", "3/18/H31": "2019-03-18"} {
		at := parseText("["+date+", 14:56:01] Ann: Hi", Options{})[1].Message.GetAt()
		if got := time.UnixMilli(at).UTC().Format(time.DateTime); got != want+" 14:56:01" {
			t.Errorf("%s = %s, want %s", date, got, want)
		}
	}
}

func TestOpen_NamesTheCauseOfAnUnknownFormat(t *testing.T) {
	for want, files := range map[error][]map[string]string{
		ErrMonthNames: {
			{"chat.txt": "Mar 14, 2014, 9:01 AM - Ann: Hi"},
			{"chat.txt": "9:01AM, 14 Mar - Ann: Hi"},
			{"chat.txt": "14 de mar. 09:01 - Ann: Hi"},
		},
		ErrTelegramHTML:  {{"ChatExport/messages.html": "<!DOCTYPE html>"}, {"export_results.html": "<!DOCTYPE html>"}},
		ErrUnknownFormat: {{"notes.txt": "Lunch - Ann: soup"}},
	} {
		for _, f := range files {
			if _, err := Open(writeZIP(t, "a.zip", f), Options{}); !errors.Is(err, want) {
				t.Errorf("Open(%v) = %v, want %v", f, err, want)
			}
		}
	}
}

func TestWhatsApp_ReportsGuessedDates(t *testing.T) {
	for dates, want := range map[string]string{
		"03/04/25 01/05/25":          `line 1…date_order_guessed…dmy`,
		"13/04/25 14/04/25 04/15/25": `line 3…date_order_guessed`,
	} {
		records := parseText(strings.ReplaceAll(dates+" ", " ", ", 10:00 - Ann: Hi\n"), Options{})
		wantRecords(t, records[len(records)-1:], want)
	}
	wantRecords(t, parseText("13/04/25, 10:00 - Ann: Hi", Options{TimeZone: time.Local}), `"group"`, `"Hi"`, `time_zone_assumed`)
}
