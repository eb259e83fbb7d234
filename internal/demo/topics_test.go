package demo

import "testing"

func TestTopics_MatchInEveryLanguage(t *testing.T) {
	s, err := BuiltIn()
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"Hello there!":                 "greeting",
		"hi, how's it going?":          "howareyou",
		"When do we meet?":             "when",
		"I was there when it happened": "anything",
		"Thanks for the boat!":         "sea",
		"thank you so much":            "thanks",
		"Привет, мам, как дела?":       "howareyou",
		"Я уже дома":                   "home",
		"Пока не знаю":                 "anything",
		"Пока!":                        "bye",
		"А пирожки остались?":          "food",
		"Хорошо?":                      "question",
		"хорошо":                       "yes",
		"你好！":                          "greeting",
		"周六去爬山吗？":                      "hills",
		"是不是真的？":                       "question",
		"哈哈哈":                          "joke",
		"👍🏽":                           "yes",
		"":                             "anything",
	} {
		if got := s.topicsOf(text)[0].name; got != want {
			t.Errorf("the first topic of %q is %s, want %s", text, got, want)
		}
	}
}
