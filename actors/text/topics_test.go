package text

import (
	"slices"
	"testing"
)

func TestTopics_DetectsQuestionsAndTimes(t *testing.T) {
	for text, want := range map[string]Traits{
		"Who has the key?": {IsQuestion: true}, "谁有钥匙？": {IsQuestion: true}, "really?": {}, "look at this https://example.com/a?b=10:30": {},
		"at 18:30":           {MentionsTime: true},
		"7pm.":               {MentionsTime: true},
		"On Friday":          {MentionsTime: true},
		"Придёшь в субботу?": {true, true},
		"下午3点见":              {MentionsTime: true},
		"我们明天见":              {MentionsTime: true}, "we won 3:1": {}, "2 amps": {}, "1:1000": {}, "": {},
	} {
		if got := new(Topics).Add(text); got != want {
			t.Errorf("Add(%q) = %+v, want %+v", text, got, want)
		}
	}
}

func TestTopics_BoundsStemming(t *testing.T) {
	var topics Topics
	for i := range 26 * 26 * 26 {
		topics.Add(string([]rune{'x', rune('a' + i%26), rune('a' + i/26%26), rune('a' + i/26/26)}))
	}
	if len(topics.byStem) > maxTopicTerms {
		t.Errorf("%d stems were computed, want at most %d", len(topics.byStem), maxTopicTerms)
	}
}

func TestTopics_FindsSharedWords(t *testing.T) {
	for _, c := range []struct{ texts, want []string }{
		{[]string{"Tents would be good", "I would bring a tent to the café", "tent, Cafe, @robert", "kayak kayak kayak @robert"}, []string{"tents", "café"}},
		{[]string{"Палатка будет", "а палатки будет две"}, []string{"палатка"}},
		{[]string{"我们去图书馆吧", "我们的图书馆关门了"}, []string{"图书馆"}},
	} {
		var topics Topics
		for _, text := range c.texts {
			topics.Add(text)
		}
		if got, _ := topics.Top(5); !slices.Equal(got, c.want) {
			t.Errorf("the topics of %q are %q, want %q", c.texts, got, c.want)
		}
	}
}

func TestTopics_KeepOriginalSpelling(t *testing.T) {
	for _, word := range []string{"圖書館", "キャンプ"} {
		var topics Topics
		topics.Add(word)
		topics.Add("這個 " + word)
		if got, _ := topics.Top(3); len(got) != 1 || got[0] != word {
			t.Errorf("topics = %q, want %q", got, word)
		}
	}
	for _, r := range commonHan + timeWords {
		if Simplify(r) != r {
			t.Errorf("the word lists have %c, but terms have %c", r, Simplify(r))
		}
	}
}
