package chatexport

import (
	"errors"
	"testing"
)

func TestSlack_TranslatesAWorkspace(t *testing.T) {
	path := writeZIP(t, "export.zip", map[string]string{
		"users.json": `[{"id":"U1","name":"ann","real_name":"Ann Lee"}, {"id":"U2","name":"bob","profile":{"real_name":"Bob Ray"}},
			{"id":"U3","name":"gone","deleted":true}, {"id":"U4","name":"robot","is_bot":true}]`,
		"channels.json": `[{"id":"C1","name":"café","creator":"U3","members":["U1","U2","U3","U4"],"purpose":{"value":"A &amp; B"}}]`,
		"dms.json":      `[{"id":"D1","members":["U1","U2"]}]`,
		"cafe\u0301/2024-01-01.json": `[{"ts":"2.000100","user":"U2","text":"Second"},
			{"ts":"1.000100","user":"U1","text":"*<@U2>* <#C1> <https://a.example?a&amp;b|site> &lt;3 :wave::skin-tone-2: :own:",
			 "reactions":[{"name":"+1","users":["U2","U3"],"count":2}]},
			{"ts":"3.000100","user":"U1","subtype":"channel_join"},
			{"ts":"4.000100","thread_ts":"1.000100","user":"U3","text":"A","edited":{"ts":"9.000000"}},
			{"ts":"5.000100","thread_ts":"2.000100","user":"U1","subtype":"thread_broadcast","text":"B"}]`,
		"cafe\u0301/2024-01-02.json": `[{"ts":"6.000100","thread_ts":"1.000100","user":"U1","text":"C"},
			{"ts":"7.000100","thread_ts":"0.500000","subtype":"bot_message","bot_id":"B1","username":"ann","attachments":[{"text":"Built"}]},
			{"ts":"8.000100","user":"U1","text":"Files","files":[{"id":"F1","name":"a.png"},{"id":"F2","name":"b.pdf"},{"id":"F3"}]}, {"ts":`,
		"D1/2024-01-01.json":    `[{"ts":"1.5","user":"U1","text":"Hi"}, {"ts":"2.5","thread_ts":"1.5","user":"U2","text":"Hello"}]`,
		"other/2024-01-01.json": `[]`,
	})
	e := must(Open(path, Options{Users: map[string]string{"ann": "ann"}, CreateUsers: true}))
	defer e.Close()
	for range 2 {
		wantRecords(t, recordsOf(e), `{"user_id":"slack-U2","first_name":"Bob","last_name":"Ray"}`,
			`"name":"café","description":"A & B","member_ids":["ann","slack-U2"]`,
			`"@Bob Ray #café site <3 👋🏻 :own:"…"value":"slack-U2"…"value":"https://a.example?a&b"…`+
				`{"emoji":"👍","count":2,"user_ids":["slack-U2"]}`,
			`"Second"`, `service_message`, `"B"}},"reply_to_id":"2.000100"}}`,
			`"name":"ann"}…"Built"…"reply_to_id":"0.500000"`,
			`"file:__uploads/F1/a.png"},"caption":"Files"`, `"8.000100#2"…"b.pdf"`, `media_omitted`, `2024-01-02.json…truncated`,
			`"name":"gone"}…"edited_at":9000…"thread_id":"1.000100"`, `"C"…"thread_id":"1.000100"`, `"B"…"thread_id":"2.000100"`,
			`"direct"`, `"Hi"`, `"reply_to_id":"1.5"}}`, `other/…unknown_type`)
	}
}

func TestSlack_RejectsAnArchiveWithAnotherLayout(t *testing.T) {
	path := writeZIP(t, "dump.zip", map[string]string{
		"channels.json": `[{"id":"C1","name":"general"}]`,
		"C1.json":       `{"channel_id":"C1","messages":[{"ts":"1.5","user":"U1","text":"Hi"}]}`,
	})
	if _, err := Open(path, Options{}); !errors.Is(err, errNoSlackMessages) {
		t.Errorf("Open = %v, want errNoSlackMessages", err)
	}
}

func TestSlack_HidesTheNamesOfPrivateChannels(t *testing.T) {
	e := must(Open(writeZIP(t, "export.zip", map[string]string{
		"channels.json":           `[{"id":"C1","name":"general"}]`,
		"groups.json":             `[{"id":"G1","name":"layoffs"}]`,
		"general/2024-01-01.json": `[{"ts":"1.5","user":"U1","text":"<#C1> <#G1> <#G1|layoffs>"}]`,
	}), Options{}))
	defer e.Close()
	wantRecords(t, recordsOf(e), `"general"`, `"#general #private-channel #private-channel"`, `"warning"…private_channel_name`, `"layoffs"`)
}
