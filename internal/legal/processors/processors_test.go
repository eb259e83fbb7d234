package processors

import (
	"net/url"
	"testing"

	"kith.example/actors/pb"
)

func TestAdmit_RejectsUndeclaredField(t *testing.T) {
	type asked struct {
		Text    string `json:"text,omitempty"`
		Kept    string `json:"-"`
		private string
	}
	for _, data := range []any{asked{private: "a"}, &asked{}, map[string]any{"text": 1, "language": 2}} {
		if err := Translator.Admit(data); err != nil {
			t.Errorf("Admit(%T) = %v, want nil", data, err)
		}
	}
	for _, data := range []any{
		map[string]any{"text": 1, "user_id": 2}, url.Values{"user_id": nil}, struct{ Text string }{}, struct{ asked }{},
		struct {
			User string `json:"user_id,omitempty"`
		}{},
	} {
		if Translator.Admit(data) == nil {
			t.Errorf("Admit(%#v) = nil, want an error", data)
		}
	}
	if err := Push.Admit(&pb.PushNotification{}); err != nil {
		t.Error(err)
	}
}

func TestRegister_ShowsOnlyDomains(t *testing.T) {
	for address, want := range map[string]string{
		"https://s3cret.hooks.example.co.uk/t0ken": "example.co.uk",
		"SMTP.Example.com:587":                     "example.com",
		"https://s3cret.herokuapp.com":             "herokuapp.com",
		"http://10.0.0.7:5000":                     ownName,
		"http://[fd00::1]:5000":                    ownName,
		"http://whisper:9000":                      ownName,
		"http://mt.corp.internal":                  ownName,
	} {
		if got := (Party{Use: Mail, Address: address}).Describe(func(s string) string { return s }); got.Name != want || got.Local {
			t.Errorf("%s is shown as %q, local: %v; want %q elsewhere", address, got.Name, got.Local, want)
		}
	}
	r := Register{
		Parties: []Party{
			{Use: Mail, Address: "localhost:25"},
			{Use: Mail, Address: "http://[::1]:1"},
			{Use: Mail, Address: "localhost:25", Label: Label{Elsewhere: true}},
		},
	}
	if got := r.List("xx").Processors; !got[0].Local || !got[1].Local || got[2].Local {
		t.Errorf("got %v, want the first two on this machine", got)
	}
}

func TestTranslations_AreComplete(t *testing.T) {
	texts := []string{Browsers, FakeName, ownName}
	for _, u := range uses {
		texts = append(texts, u.title, u.purpose)
		for _, f := range u.Fields() {
			texts = append(texts, f.About)
		}
	}
	for code, say := range languages {
		for _, text := range texts {
			if say(text) == text {
				t.Errorf("internal/legal/words/%s.txt needs a line: %s = …", code, text)
			}
		}
	}
}

func TestAssistant_GetsOnlyGrantableData(t *testing.T) {
	var scopes []pb.Grant_Scope
	for n := range pb.Grant_Scope_name {
		scopes = append(scopes, pb.Grant_Scope(n))
	}
	for n := range pb.AnswerReceipt_Field_name {
		field := pb.AnswerReceipt_Field(n)
		if err := Assistant(scopes).Admit([]pb.AnswerReceipt_Field{field}); err != nil && n != 0 {
			t.Error(err)
		}
		always := field == pb.AnswerReceipt_QUESTION || field == pb.AnswerReceipt_TALK || field == pb.AnswerReceipt_IS_MINOR ||
			field == pb.AnswerReceipt_TOOL_RESULTS
		if err := Assistant(nil).Admit([]pb.AnswerReceipt_Field{field}); (err == nil) != always {
			t.Errorf("with everything withheld, Admit(%v) = %v", field, err)
		}
	}
}
