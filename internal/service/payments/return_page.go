package payments

import (
	"fmt"
	"html"
	"sync"

	"golang.org/x/text/language"

	"kith.example/gateway/httpapi"
	"kith.example/internal/legal"
)

// returnPath is where the provider sends the browser after a checkout. The client shows the result, so this
// page only closes its tab.
const returnPath = "/payments/return"

const returnPageFormat = `<!doctype html>
<html lang="%s">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<link rel="icon" href="data:,">
<title>%[2]s</title>
<p style="font: 1.1rem system-ui; margin: 30vh 1rem; text-align: center">%[2]s</p>
<script>close()</script>
</html>`

var (
	languages       = []language.Tag{language.English, language.Russian, language.Chinese}
	languageMatcher = language.NewMatcher(languages)
)

// returnPages returns the page in each of the languages.
var returnPages = sync.OnceValue(func() (pages []string) {
	for _, tag := range languages {
		text := legal.Translator(tag.String())("You can close this page and return to the chat.")
		pages = append(pages, fmt.Sprintf(returnPageFormat, tag, html.EscapeString(text)))
	}
	return pages
})

func serveReturnPage(x *httpapi.Exchange) *httpapi.Problem {
	_, i := language.MatchStrings(languageMatcher, x.Header("Accept-Language"))
	x.Ctx.SetContentType("text/html; charset=utf-8")
	x.Ctx.SetBodyString(returnPages()[i])
	return nil
}
