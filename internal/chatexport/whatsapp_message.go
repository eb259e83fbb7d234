package chatexport

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"kith.example/actors/pb"
)

// iOS starts each text that WhatsApp generated with the direction mark of the app's language. That identifies the text
// in any language. Android has no such marks, so its texts are recognized by their brackets, or by a list.
const (
	leftToRight = "\u200e"
	rightToLeft = "\u200f"
	markPattern = `[\x{200e}\x{200f}]`
	// maxLabelBytes limits a generated text such as "image omitted".
	maxLabelBytes = 120
	// minLabelRepeats is how often an unknown text in angle brackets must occur to count as a generated one.
	minLabelRepeats = 3
)

var (
	// "<attached: 00000012-PHOTO-2024-01-31-10-00-00.jpg>", on iOS.
	attachedTag = regexp.MustCompile(`(` + markPattern + `?)<([^<>:：\n]{1,30})[:：]\s*([^<>/\\\n]+)>`)
	// "IMG-20240131-WA0001.jpg (file attached)" on Android, and "2017-01-31-PHOTO-00000012.jpg <attached>" on old iOS.
	attachedLine = regexp.MustCompile(`^([^./\\][^/\\]*\.\w{0,8}) ?[(<（]([^()<>\d]{2,40})[)>）]$`)
	// The names that WhatsApp gives to files.
	generatedName = regexp.MustCompile(`^(?:[A-Z]{3}-\d{8}-WA\d+|\d{8}-.|\d{4}-\d\d-\d\d-[A-Z]+-\d{8})`)
	attachedLabel = regexp.MustCompile(`(?i)^(attached|file attached|Datei angehängt|archivo adjunto|fichier joint|(arquivo|ficheiro) anexado|` +
		`file allegato|bestand bijgevoegd|файл добавлен|ملف مرفق|file terlampir|dosya ekli|文件附件|附件檔案)$`)
	// "report.pdf • 3 pages", which iOS writes before a document.
	pageCount = regexp.MustCompile(` • ` + markPattern + `[^•\n]{1,40}$`)

	// "<Media omitted>", on Android.
	bracketLabel = regexp.MustCompile(`^< ?(\pL[\pL\pM '’./-]{2,60})>$`)
	omittedLabel = regexp.MustCompile(`(?i)^< ?(?:(?:Media|image|video|audio|sticker|GIF|document|Video note|View once [a-z ]+) omitted|Medien ausgeschlossen|` +
		`(?:Multimedia|Archivo|Imagen|Video|Audio) omitid[oa]|Se omitió multimedia|(?:Médias?|Fichier) omis|Media omess[oi]|(?:Arquivo de )?Mídia (?:ocult|omitid)[oa]|` +
		`Ficheiro não revelado|Multimédia omitido|Media weggelaten|Media har utelämnats|Medier udeladt|Mediefil udeladt|Uten vedlegg|Media jätetty pois|` +
		`Pominięto multimedia|Média vynechány|Media tidak disertakan|Medya dahil edilmedi|Medya atlanmış|Без медиафайлов|Файл пропущен|Без медіафайлів|` +
		`Медіа пропущено|המדיה לא נכללה|تم استبعاد الوسائط|省略多媒体文件|忽略多媒體檔|媒體已略去|メディアなし|メディアは含まれていません|미디어 파일 제외됨|मीडिया के बिना)>$`)
	// "image omitted", for a file that has lost its marks, and for right-to-left languages.
	omittedText = regexp.MustCompile(`^(?:(?:image|video|audio|sticker|GIF|document|Contact card) omitted|(?:Bild|Video|Audio|Sticker|GIF) weggelassen|` +
		`(?:imagen|[Vv]ideo|audio|sticker|GIF) omitid[oa]|لم يتم إدراج .{1,30}|تم حذف الملصقات|.{1,20} הושמטה?)$`)

	trailingTag = regexp.MustCompile(`\s*(` + markPattern + `?)<([^<>\n]{2,60})>$`)
	editedWords = regexp.MustCompile(`(?i)was edited|edit[óa]|bearbeitet|modifi[éc]|bewerkt|diedit|edytowan|düzenlendi|redigera|` +
		`изменено|отредактировано|змінено|відредаговано|تعديل|נערכה|编辑|編輯|編集|수정`)
	messageWords = regexp.MustCompile(`(?i)message|Nachricht|mensaje|mensagem|messaggio|bericht|pesan|wiadomoś|mesaj|meddelande|` +
		`сообщение|повідомлення|رسالة|הודעה|消息|訊息|メッセージ|메시지`)
	deletedText = regexp.MustCompile(`^(?:This message was deleted|You deleted this message|Diese Nachricht wurde gelöscht|` +
		`Du hast diese Nachricht gelöscht|Se eliminó este mensaje|Eliminaste este mensaje|Este mensaje fue eliminado|` + //nolint:misspell // Spanish.
		`Ce message a été supprimé|Vous avez supprimé ce message|Questo messaggio è stato eliminato|Hai eliminato questo messaggio|` + //nolint:misspell // Italian.
		`Mensagem apagada|Es[st]a mensagem foi apagada|Você apagou esta mensagem|Apagou esta mensagem|Dit bericht is verwijderd|` +
		`Je hebt dit bericht verwijderd|Данное сообщение удалено|Вы удалили данное сообщение|Це повідомлення було видалено|` +
		`Ви видалили це повідомлення|Pesan ini (?:telah )?dihapus|Bu mesaj silindi|تم حذف هذه الرسالة|הודעה זו נמחקה)\.?$`)

	// "location: https://maps.google.com/?q=52.5,13.4"
	locationText  = regexp.MustCompile(`^([^:：\n]{1,30}?) ?[:：] ?https://maps\.google\.com/\?q=(-?\d{1,2}\.\d+),(-?\d{1,3}\.\d+)$`)
	locationLabel = regexp.MustCompile(`(?i)^(?:location|Standort|ubicación|localisation|position|posizione|localização|locatie|lokasi|konum|` +
		`lokalizacja|plats|местоположение|місцезнаходження|الموقع|מיקום|位置|位置情報|위치)$`)
)

func (e *entry) isDeleted() bool {
	return e.author != "" && deletedText.MatchString(strings.TrimSpace(stripMarks(e.body)))
}

// collectLabel counts the phrases that could mean "file attached" or "Media omitted" in the export's language.
func (p *whatsAppParser) collectLabel(body string) {
	first := firstLine(body)
	if len(p.labels) >= maxLabels || !strings.ContainsAny(first, ")>）") {
		return
	}
	if m := attachedLine.FindStringSubmatch(first); m != nil && generatedName.MatchString(m[1]) {
		p.labels[strings.Clone(m[2])]++
	} else if bracketLabel.MatchString(first) && strings.Contains(first, " ") || omittedLabel.MatchString(first) {
		p.labels[strings.Clone(first)]++
	}
}

// guessOmittedLabel returns the most frequent text in angle brackets, unless it is rare or the file has a known label.
func (p *whatsAppParser) guessOmittedLabel() (best string) {
	most := minLabelRepeats - 1
	for _, label := range slices.Sorted(maps.Keys(p.labels)) {
		if omittedLabel.MatchString(label) {
			return ""
		}
		if strings.HasPrefix(label, "<") && p.labels[label] > most {
			best = label
			most = p.labels[label]
		}
	}
	return best
}

// firstLine returns the first line of a message without direction marks.
func firstLine(body string) string {
	first, _, _ := strings.Cut(body, "\n")
	return strings.TrimSpace(stripMarks(first))
}

// translate adds the content of a message to d.
func (p *whatsAppParser) translate(d *draft, e *entry) {
	plain := strings.TrimSpace(stripMarks(e.body))
	switch {
	case e.isDeleted():
		d.skip(ReasonDeleted, "The message was deleted before the export.")
		return
	case plain == "" || plain == "null":
		d.skip(ReasonUnknownType, "The export has no content for this message, which can be a call or a view-once photo.")
		return
	case p.omittedLabel != "" && firstLine(e.body) == p.omittedLabel:
		d.skip(ReasonProbableNotice, "This looks like the placeholder of an attachment, but someone may have typed it: "+p.omittedLabel)
		_, caption, _ := strings.Cut(e.body, "\n")
		whatsAppMarkup.write(&d.text, strings.TrimSpace(generatedMarks.Replace(caption)))
		return
	}
	body, edited := cutEdited(e.body)
	if edited {
		d.editedAt = d.at // The export does not say when.
	}
	if location := parseLocation(e.body); location != nil {
		d.attachments = append(d.attachments, &pb.Content{Type: &pb.Content_Location{Location: location}})
		return
	}
	caption, file := p.cutAttachment(body)
	omitted := false
	if file != "" {
		d.attachments = append(d.attachments, fileContent(file, documentName(file)))
	} else {
		caption, omitted = cutOmitted(body, e.marked)
	}
	whatsAppMarkup.write(&d.text, strings.TrimSpace(generatedMarks.Replace(caption)))
	switch {
	case omitted:
		d.skip(ReasonMediaOmitted, "An attachment is not in the export.")
	case d.isEmpty():
		d.skip(ReasonUnknownType, "The message has no text.")
	}
}

// generatedMarks removes the marks that WhatsApp adds to labels and around mentions.
var generatedMarks = strings.NewReplacer(leftToRight, "", "\u2068", "", "\u2069", "")

// cutEdited removes a final "<This message was edited>".
func cutEdited(body string) (rest string, edited bool) {
	start := strings.LastIndexByte(body, '<')
	if start <= 0 || !strings.HasSuffix(body, ">") {
		return body, false
	}
	rest = strings.TrimRightFunc(body[:start], func(r rune) bool { return unicode.IsSpace(r) || isDirectionMark(r) })
	m := trailingTag.FindStringSubmatch(body[len(rest):])
	if m == nil || rest == "" || strings.ContainsAny(m[2], ":：") {
		return body, false
	}
	isKnown := editedWords.MatchString(m[2]) && messageWords.MatchString(m[2])
	marksFile := generatedName.MatchString(rest) || attachedLabel.MatchString(m[2])
	if !isKnown && (m[1] == "" || marksFile) {
		return body, false
	}
	return rest, true
}

// parseLocation returns nil if the words before the link may have been typed. The message then stays text.
func parseLocation(body string) *pb.Location {
	m := locationText.FindStringSubmatch(strings.TrimSpace(stripMarks(body)))
	if m == nil || !locationLabel.MatchString(m[1]) && (!strings.HasPrefix(body, leftToRight) || strings.Contains(m[1], " ")) {
		return nil
	}
	latitude, _ := strconv.ParseFloat(m[2], 64)  // The pattern matches only numbers.
	longitude, _ := strconv.ParseFloat(m[3], 64) // Likewise.
	return &pb.Location{Latitude: latitude, Longitude: longitude}
}

// cutAttachment returns the caption and the file of a message. file is empty if the message names none.
func (p *whatsAppParser) cutAttachment(body string) (caption, file string) {
	if !strings.ContainsAny(body, ")>）") {
		return body, ""
	}
	for _, m := range attachedTag.FindAllStringSubmatch(body, maxLabels) {
		file = strings.TrimSpace(stripMarks(m[3]))
		if generatedName.MatchString(file) || !strings.HasPrefix(file, ".") && (m[1] != "" || m[2] == "attached") {
			before, after, _ := strings.Cut(body, m[0])
			return withoutDetails(pageCount.ReplaceAllString(strings.TrimSpace(before), ""), file) + after, file
		}
	}
	first, rest, _ := strings.Cut(body, "\n")
	m := attachedLine.FindStringSubmatch(firstLine(first))
	if m != nil && (p.labels[m[2]] > 0 || attachedLabel.MatchString(m[2]) || generatedName.MatchString(m[1]) || strings.HasPrefix(first, leftToRight)) {
		return withoutDetails(rest, m[1]), m[1]
	}
	return body, ""
}

// withoutDetails returns the caption, unless it only repeats the name of a document.
func withoutDetails(caption, file string) string {
	name := strings.TrimSpace(stripMarks(caption))
	if document := documentName(file); name == document || strings.HasPrefix(document, name+".") {
		return ""
	}
	return caption
}

var fileNumber = regexp.MustCompile(`^\d{8}-`)

// documentName removes the number that iOS puts before the name of a file.
func documentName(file string) string { return cmp.Or(fileNumber.ReplaceAllString(file, ""), file) }

// cutOmitted removes the placeholder of an attachment that was not exported, and returns the caption.
func cutOmitted(body string, marked bool) (caption string, omitted bool) {
	_, rest, _ := strings.Cut(body, "\n")
	first := firstLine(body)
	if omittedLabel.MatchString(first) || omittedText.MatchString(first) {
		return rest, true
	}
	start := max(strings.LastIndex(body, leftToRight), strings.LastIndex(body, rightToLeft))
	if start < 0 {
		return body, false
	}
	label := body[start+len(leftToRight):]
	isLabel := marked && strings.HasPrefix(body[start:], leftToRight) && len(label) <= maxLabelBytes && !strings.ContainsAny(label, "\n:0123456789")
	if isLabel || omittedText.MatchString(label) {
		return pageCount.ReplaceAllString(strings.TrimSpace(body[:start]), ""), true
	}
	return body, false
}

// whatsAppMarkup copies URLs unchanged, because they often contain underscores.
var whatsAppMarkup = markup{quote: "> ", token: func(t *richText, s string, _ bool) int {
	if !strings.HasPrefix(s, "http://") && !strings.HasPrefix(s, "https://") {
		return 0
	}
	if end := strings.IndexFunc(s, unicode.IsSpace); end >= 0 {
		s = s[:end]
	}
	t.write(s)
	return len(s)
}}
