package chatexport

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// maxQuotedChars limits the text of a probable notice in the report.
const maxQuotedChars = 500

// An origin tells who wrote an entry.
type origin int

const (
	typed          origin = iota
	probableNotice        // has the form of a notice, but unknown words
	notice                // WhatsApp wrote it, such as "Ann added Bob" or "Missed voice call"
)

var (
	encryptionNotice = regexp.MustCompile(`(?i)end-to-end|ende-zu-ende|extremo a extremo|bout en bout|pont[ao] a pont[ao]|WhatsApp|` +
		`сквозн|наскрізн|uçtan uca|مشفرة|מוצפנות|加密|暗号化|암호화`)
	// placeholderText matches the notices that Android writes like a message from their subject.
	placeholderText = regexp.MustCompile(`^(?:Missed (?:group )?(?:voice|video) call|Waiting for this message(?:\. This may take a while)?|` +
		`live location shared|Verpasster (?:Gruppen-?)?(?i:Sprach|Video)anruf|Warte auf diese Nachricht|Live-Standort wird geteilt|` +
		`(?:Llamada(?: de voz)?|Videollamada) perdida|Esperando (?:este|el) mensaje|ubicación en tiempo real compartida|` +
		`Chamada de (?:voz|vídeo) perdida|Aguardando (?:esta )?mensagem|localização em tempo real compartilhada|` +
		`Appel (?:vocal|vidéo) manqué|(?:Chiamata vocale|Videochiamata) persa|Gemiste (?:spraak|video)oproep|Пропущенный (?:аудио|видео)звонок)\.?$`)
	// numberChange matches a notice with two phone numbers, in any language.
	numberChange = regexp.MustCompile(`\+\d[\d ()-]{6,}.*\+\d[\d ()-]{6,}`)
	// exporterDeparture matches the English notices that say that the person who exported the chat has left.
	exporterDeparture = regexp.MustCompile(`^You (?:left|were removed)$| removed you$`)
	// markedNotice matches the notices of iOS that do not name their subject. They start with a direction mark.
	markedNotice = regexp.MustCompile(`^(?:(?:Missed |Silenced )?(?i:(?:group )?(?:voice|video) call)(?:$|[.,])|Messages (?:and calls|to this \w+) are |` +
		`You (?:left$|were added$|created (?:this )?group|changed (?:the|this) (?:group|subject)|pinned a message|(?:un)?blocked this|turned o(?:n|ff) disappearing))`)
)

// origin returns who wrote the entry.
func (e *entry) origin() origin {
	isMarked := strings.HasPrefix(e.body, leftToRight) || strings.HasPrefix(e.body, rightToLeft)
	switch {
	case e.author == "" && strings.Contains(e.body, ": ") && meaningOf(withoutQuotes(e.body)) == unknownMeaning:
		return probableNotice
	case e.author == "":
		return notice
	case e.line == 1 && isMarked && encryptionNotice.MatchString(e.body):
		return notice
	case len(e.body) <= maxLabelBytes && placeholderText.MatchString(stripMarks(e.body)):
		return notice
	case e.marked || !isMarked || e.timestamp.layout.end == " - ":
		return typed
	}
	text := norm.NFC.String(cleanName(e.body))
	namesAuthor := indexWord(text, e.author) >= 0
	switch {
	// Polls, locations and attachments can also start with the mark.
	case strings.ContainsAny(e.body, "\n<") || strings.Contains(text, "://") || omittedText.MatchString(text):
		return typed
	case markedNotice.MatchString(text) || (namesAuthor || e.isGroup) && meaningOf(withoutQuotes(strings.ReplaceAll(text, e.author, ""))) != unknownMeaning:
		return notice
	case namesAuthor || e.isGroup || strings.HasPrefix(e.body, leftToRight):
		return probableNotice
	}
	return typed // Keyboards insert the right-to-left mark too.
}

// quoted returns the detail for ReasonProbableNotice.
func (e *entry) quoted() string {
	text := strings.TrimPrefix(e.author+": ", ": ") + stripMarks(e.body)
	return "This looks like a notice from WhatsApp, but someone may have typed it: " + shorten(text, maxQuotedChars)
}

// A meaning is what a notice says about the members that it names.
type meaning int

const (
	unknownMeaning meaning = iota
	unrelated              // such as a new group name
	joined
	added // The first name can be that of the admin.
	departed
	removed // The first name can be that of the admin.
)

// noticeStems is in the order of precedence, because a notice can contain words of several meanings.
var noticeStems = []struct {
	meaning meaning
	stems   []string
}{
	{unrelated, parseStems(`changed created pinned security_code disappearing now_an_admin longer_an_admin is_a_contact started_a
		group_s_icon group_description erstellt geändert sicherheitsnummer cambió creó mudou alterou criou modifié changé créé cambiato
		creato gewijzigd skapade ändrade изменил создал змінив değiştirdi שינה 更改 修改 创建 変更 변경`)},
	{departed, parseStems(`left_ was_removed verlassen wurde_entfernt salió saiu foi_removid parti_ partie_ quitt été_retir uscit abbandonato
		stato_rimoss stata_rimoss verlaten is_verwijderd keluar opuści lämnade togs_bort forlod forlot ayrıldı вышел вышла покину вийш
		غادر עזב יצא 退出 離開 离开 退会 나갔 छोड़`)},
	{removed, parseStems(`removed entfernt elimin removeu retir rimosso verwijderd mengeluarkan usun tog_bort fjernet fjernede çıkardı
		удалил исключил вилучи أزال הסיר 移除 削除 내보냈 हटा`)},
	{joined, parseStems(`joined was_added were_added beigetreten wurde_hinzugefügt se_unió entrou rejoint katıldı присоедини вступил انضم הצטרף`)},
	{added, parseStems(`added hinzugefügt añadió adicionou ajouté aggiunto toegevoegd lade_till ekledi добавил أضاف צירף 添加 加入 追加 参加 추가`)},
}

var (
	// activeStems follow the name of someone who added or removed another. Word order alone does not tell who acted.
	activeStems = parseStems(`added_ removed_ hat_ añadió_ eliminó_ adicionou_ removeu_ a_ajouté_ a_retiré_ ha_aggiunto_ ha_rimosso_ heeft_
		mengeluarkan_ usunął_ usunęła_ lade_till_ tog_bort_ fjernede_ добавил удалил исключил вилучив вилучила أضاف أزال צירף הסיר 添加了 移除了`)
	// agentStems mark the passive voice, as in "Bob was removed by Ann".
	agentStems    = parseStems(`by_ von_ por_ par_ door_ przez_ oleh_ av_ af_ tarafından_ 被 によって`)
	creationStems = parseStems(`created_group created_this_group`)
)

// parseStems splits a list in which "_" is the end of a word. A stem that starts with an ASCII letter must start a word.
func parseStems(list string) (stems []string) {
	for stem := range strings.FieldsSeq(list) {
		if stem[0] < utf8.RuneSelf {
			stem = " " + stem
		}
		stems = append(stems, strings.ReplaceAll(stem, "_", " "))
	}
	return stems
}

// meaningOf returns the meaning of a notice without its names and quotations. It uses no regular expression, because
// one with this many alternatives is too slow for a file that any user can upload.
func meaningOf(text string) meaning {
	words := wordsOf(text)
	for _, n := range noticeStems {
		if slices.ContainsFunc(n.stems, func(stem string) bool { return strings.Contains(words, stem) }) {
			return n.meaning
		}
	}
	return unknownMeaning
}

// wordsOf returns text in lowercase between two spaces, with a space for everything but letters.
func wordsOf(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) && !unicode.IsMark(r) {
			return ' '
		}
		return unicode.ToLower(r)
	}, " "+text+" ")
}

func hasStem(text string, stems []string) bool {
	words := wordsOf(text)
	return slices.ContainsFunc(stems, func(stem string) bool { return strings.Contains(words, stem) })
}

func startsWithStem(text string, stems []string) bool {
	words := strings.TrimLeft(wordsOf(text), " ")
	return slices.ContainsFunc(stems, func(stem string) bool { return strings.HasPrefix(words, strings.TrimLeft(stem, " ")) })
}

const (
	quotationMarks = `"“”„«»「」`
	firstCJK       = 0x2e80 // Scripts from here on have no spaces between words.
)

// nextQuotation returns the range of the first quotation in s, with its marks. A mark inside or at the end of a word
// opens none, as in ד"ר or 6'2".
func nextQuotation(s string) (start, end int, ok bool) {
	previous := ' '
	for i, r := range s {
		startsWord := unicode.IsSpace(previous) || isDirectionMark(previous) || previous >= firstCJK && (r == '“' || r == '「' || r == '"')
		if startsWord && strings.ContainsRune(quotationMarks, r) {
			inner := i + utf8.RuneLen(r)
			length := strings.IndexAny(s[inner:], quotationMarks)
			if length < 0 {
				break
			}
			_, size := utf8.DecodeRuneInString(s[inner+length:])
			return i, inner + length + size, true
		}
		previous = r
	}
	return 0, 0, false
}

func withoutQuotes(s string) string {
	var b strings.Builder
	for {
		start, end, ok := nextQuotation(s)
		if !ok {
			return b.String() + s
		}
		b.WriteString(s[:start])
		s = s[end:]
	}
}

// isQuoted reports whether s[i] is inside a quotation.
func isQuoted(s string, i int) bool {
	for {
		start, end, ok := nextQuotation(s)
		if !ok || i < end {
			return ok && i > start
		}
		s = s[end:]
		i -= end
	}
}

// cutAuthor splits the text after a timestamp. A notice has no author, but can quote a group's name with a colon in it.
func cutAuthor(text string) (author, body string) {
	author, body, ok := strings.Cut(text, ": ")
	if !ok {
		author, body, ok = strings.Cut(text, ":")
		ok = ok && !strings.HasPrefix(body, "//") && strings.IndexAny(body, "0123456789") != 0
	}
	if !ok || utf8.RuneCountInString(author) > maxAuthorChars || isQuoted(text, len(author)) {
		return "", text
	}
	return cmp.Or(norm.NFC.String(cleanName(author)), "Unknown"), body
}

// indexWord is like strings.Index, but ignores a match inside a longer word of an alphabetic script.
func indexWord(s, word string) int {
	for from := 0; ; {
		i := strings.Index(s[from:], word)
		if i < 0 {
			return -1
		}
		i += from
		before, _ := utf8.DecodeLastRuneInString(s[:i])
		after, _ := utf8.DecodeRuneInString(s[i+len(word):])
		if (!isWordRune(before) || before >= firstCJK) && (!isWordRune(after) || after >= firstCJK) {
			return i
		}
		from = i + 1
	}
}
