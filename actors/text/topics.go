package text

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

const (
	// maxTopicTextBytes limits how much of each text is analyzed. The topic is usually clear from the
	// start of a text.
	maxTopicTextBytes = 600
	// maxTopicTerms limits the number of distinct words, because each one must be stemmed. 500 typical
	// messages contain about 2,000.
	maxTopicTerms = 4000
	// minTopicChars is the minimum length of a topic word. Shorter words are rarely meaningful.
	minTopicChars = 4
	// minTexts is the number of texts in which a word must appear to be a topic.
	minTexts = 2
	// minQuestionTerms is the minimum number of terms in a question. It excludes remarks such as
	// "really?".
	minQuestionTerms = 3
)

// Stop words and time-related words in English, Russian and Chinese, in normalized form.
const (
	commonWords = ` about actually after again also always another anybody anyone anything around back been before being best better both bring came cant come coming
 could didn does doesn doing done dont down each else even ever every everybody everyone everything first from getting give going gonna good great haha have haven hello here
 into just keep know last later left like little look looks love made make many maybe mean might mine more most much must need never next nice nobody nothing okay once only other
 ours over people please pretty quite really right said same says should since some somebody someone something soon sorry sounds still such sure take tell than thank thanks that
 their them then there these they thing things think this those though thought three through time today until very want wasn week well went were what when where which while
 whole will with without would yeah yesterday your yours
 более больше будет будем буду будут была были было быть ваша ваши весь вообще всего всегда всем всех вчера давай давайте даже если есть зачем здесь знаю именно какая какие
 какой когда конечно который которые куда лучше меня много может можно могу надо наша наши него нибудь ничего нужно один одна опять очень пока пожалуйста после потом потому почему
 привет просто пусть сама сами себе себя сегодня сейчас сколько спасибо тебе тебя теперь тогда тоже только точно хорошо хочу чего через чтобы этим этих этого этой этом этот `
	commonHan = "的了是我你您他她它们在有不也都就和吗呢吧啊哈这那个么什怎没还很要好去说可以谢一"
	timeWords = ` tomorrow tonight monday tuesday wednesday thursday friday saturday sunday noon midnight deadline
 january february april june july august september october november december
 завтра послезавтра понедельник понедельника вторник вторника среду среды четверг четверга пятницу пятницы субботу субботы воскресенье воскресенья полдень дедлайн
 января февраля марта апреля мая июня июля августа сентября октября ноября декабря
 明天 后天 今晚 明晚 明早 周一 周二 周三 周四 周五 周六 周日 周末 星期 下周 截止 `
)

// Topics extracts keywords from a set of texts. A topic is a word whose stem appears in several of the
// texts. The zero value is ready to use.
type Topics struct {
	terms  Terms
	byTerm map[string]*topic // nil for terms that cannot be topics, such as stop words
	byStem map[string]*topic
	timely map[string]bool
	all    []*topic
	texts  int
}

type topic struct {
	word     string // the first spelling seen, in lowercase
	unspaced bool
	in       []int // indexes of the texts that contain the word
}

// Traits holds the properties that Topics.Add detects in a text.
type Traits struct{ IsQuestion, MentionsTime bool }

// Add records the words of text and returns its traits.
func (t *Topics) Add(text string) (g Traits) {
	if t.byTerm == nil {
		t.byTerm = map[string]*topic{}
		t.byStem = map[string]*topic{}
		t.timely = map[string]bool{}
		for word := range strings.FieldsSeq(commonWords + timeWords) {
			t.byTerm[word] = nil
		}
		for word := range strings.FieldsSeq(timeWords) {
			t.timely[word] = true
		}
	}
	text = prose(text)
	t.terms.Split(text)
	for i, term := range t.terms.all {
		g.MentionsTime = g.MentionsTime || t.timely[string(t.terms.At(i))]
		if term.unspaced && i+1 < t.terms.Len() && t.terms.Unspaced(i+1) && t.terms.all[i+1].From == term.To {
			term.To = t.terms.all[i+1].To // The term includes the next character.
		}
		if found := t.topicOf(i, text[term.From:term.To]); found != nil && (len(found.in) == 0 || found.in[len(found.in)-1] != t.texts) {
			found.in = append(found.in, t.texts)
		}
	}
	t.texts++
	return Traits{IsQuestion: strings.ContainsAny(text, "?？؟") && t.terms.Len() >= minQuestionTerms, MentionsTime: g.MentionsTime || mentionsClockTime(text)}
}

// prose truncates text to maxTopicTextBytes and removes URLs and @mentions.
func prose(text string) string {
	fields := strings.Fields(strings.ToValidUTF8(text[:min(len(text), maxTopicTextBytes)], ""))
	return strings.Join(slices.DeleteFunc(fields, func(f string) bool { return f[0] == '@' || strings.Contains(f, "://") }), " ")
}

func (t *Topics) topicOf(i int, written string) *topic {
	if found, known := t.byTerm[string(t.terms.At(i))]; known || len(t.byTerm) >= maxTopicTerms {
		return found
	}
	term := string(t.terms.At(i))
	unspaced := t.terms.Unspaced(i)
	t.byTerm[term] = nil
	switch chars := utf8.RuneCountInString(term); {
	case len(written) > 2*maxTermBytes, unspaced && (chars < 2 || strings.ContainsAny(term, commonHan)):
		return nil
	case unspaced:
		written = norm.NFKC.String(written)
	case chars < minTopicChars || strings.ContainsFunc(term, unicode.IsDigit) || len(term) >= maxTermBytes:
		return nil
	}
	stem := cmp.Or(stemOf([]byte(term)), term)
	if t.byStem[stem] == nil {
		t.byStem[stem] = &topic{word: strings.ToLower(written), unspaced: unspaced}
		t.all = append(t.all, t.byStem[stem])
	}
	t.byTerm[term] = t.byStem[stem]
	return t.byStem[stem]
}

// Top returns up to n topic words, most frequent first. having[i] is the number of those words that appear
// in the i-th text passed to Add.
func (t *Topics) Top(n int) (words []string, having []int) {
	having = make([]int, t.texts)
	all := slices.DeleteFunc(slices.Clone(t.all), func(one *topic) bool { return len(one.in) < minTexts })
	slices.SortStableFunc(all, func(a, b *topic) int { return len(b.in) - len(a.in) })
	for i, one := range all {
		// Merge overlapping bigrams that appear in the same texts: 图书 and 书馆 become 图书馆.
		if first, size := utf8.DecodeRuneInString(one.word); i > 0 && one.unspaced && slices.Equal(one.in, all[i-1].in) {
			if last := &words[len(words)-1]; strings.HasSuffix(*last, string(first)) && len(*last) < maxTermBytes/2 {
				*last += one.word[size:]
				continue
			}
		}
		if len(words) == n {
			break
		}
		words = append(words, one.word)
		for _, text := range one.in {
			having[text]++
		}
	}
	return words, having
}

// mentionsClockTime reports whether text contains a time of day, such as 18:30, 7 pm or 3点.
func mentionsClockTime(text string) bool {
	isDigit := func(i int) bool { return i < len(text) && '0' <= text[i] && text[i] <= '9' }
	for i := range len(text) {
		if !isDigit(i) || isDigit(i+1) {
			continue
		}
		if strings.HasPrefix(text[i+1:], ":") && isDigit(i+2) && isDigit(i+3) && !isDigit(i+4) {
			return true
		}
		rest := strings.TrimPrefix(text[i+1:], " ")
		for _, unit := range [...]string{"am", "pm", "AM", "PM", "o'clock", "утра", "вечера", "点", "點"} {
			after, ok := strings.CutPrefix(rest, unit)
			if next, _ := utf8.DecodeRuneInString(after); ok && !unicode.In(next, unicode.Latin, unicode.Cyrillic) {
				return true
			}
		}
	}
	return false
}
