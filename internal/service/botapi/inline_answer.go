package botapi

import (
	"cmp"
	"regexp"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// maxInlineResults and maxResultIDBytes follow Telegram.
	maxInlineResults = 50
	maxResultIDBytes = 64
	// maxLabelBytes truncates titles and descriptions, of which clients show one line.
	maxLabelBytes = 512
	// maxAnswerBytes limits an answer, which is sent to every node. It fits 50 long texts.
	maxAnswerBytes = 512 << 10
)

var startParameterPattern = regexp.MustCompile(`^[\w-]{1,64}$`)

// answerInlineQueryParams omits cache_time and is_personal, because results are never cached.
type answerInlineQueryParams struct {
	InlineQueryID string         `json:"inline_query_id"`
	Results       []inlineResult `json:"results"`
	NextOffset    string         `json:"next_offset"`
	Button        struct {
		Text           string `json:"text"`
		StartParameter string `json:"start_parameter"`
		WebApp         any    `json:"web_app"`
	} `json:"button"`
	SwitchPMText      string `json:"switch_pm_text"` // the predecessor of Button
	SwitchPMParameter string `json:"switch_pm_parameter"`
}

func answerInlineQuery(r *request, p *answerInlineQueryParams) (bool, error) {
	page := &pb.InlineQueryResponse{
		NextOffset:     p.NextOffset,
		ButtonText:     entity.Truncate(cmp.Or(p.Button.Text, p.SwitchPMText), maxLabelBytes),
		StartParameter: cmp.Or(p.Button.StartParameter, p.SwitchPMParameter),
	}
	switch {
	case p.Button.WebApp != nil:
		return false, unsupported("web_app")
	case page.ButtonText != "" && !startParameterPattern.MatchString(page.StartParameter):
		return false, badRequest("START_PARAM_INVALID")
	}
	if err := validateResultIDs(p.Results); err != nil {
		return false, err
	}
	q := r.inline.await(r.ctx, p.InlineQueryID)
	if q == nil || q.Bot != r.bot.caller.Number || q.user.Tenant != r.bot.caller.Tenant {
		return false, errQueryExpired
	}
	req := &pb.AnswerInlineQueryRequest{Answer: &pb.InlineQueryAnswered{QueryId: q.QueryId, Response: page}}
	for i := range p.Results {
		token, err := r.resultToken(&p.Results[i])
		if err != nil {
			return false, err
		}
		req.Messages = append(req.Messages, token.Message)
		page.Results = append(page.Results, r.listedResult(q.user, &p.Results[i], token))
		if proto.Size(page) > maxAnswerBytes {
			return false, badRequest("the results must not exceed %d KiB in total", maxAnswerBytes>>10)
		}
	}
	_, err := call[*pb.AnswerInlineQueryResponse](r, req)
	return true, err
}

func validateResultIDs(results []inlineResult) error {
	if len(results) > maxInlineResults {
		return badRequest("RESULTS_TOO_MUCH")
	}
	seen := map[string]bool{}
	for _, result := range results {
		switch {
		case result.ID == "" || len(result.ID) > maxResultIDBytes:
			return badRequest("RESULT_ID_INVALID")
		case seen[result.ID]:
			return badRequest("RESULT_ID_DUPLICATE")
		}
		seen[result.ID] = true
	}
	return nil
}

// listedResult returns a result as the user's client lists it.
func (r *request) listedResult(user entity.Ref, p *inlineResult, token *pb.InlineToken) *pb.InlineResult {
	result := &pb.InlineResult{
		Type:        p.Type,
		Title:       entity.Truncate(cmp.Or(p.Title, p.contactName()), maxLabelBytes),
		Description: entity.Truncate(cmp.Or(p.Description, p.Performer, p.Address, p.PhoneNumber, p.URL), maxLabelBytes),
		Token:       r.sealInlineToken(user, token),
	}
	thumbnail := cmp.Or(p.ThumbnailURL, p.ThumbURL)
	if _, file := p.file(); thumbnail == "" && !isFileURL(file) {
		thumbnail = file
	}
	if thumbnail != "" {
		result.ThumbnailToken = r.sealInlineToken(user, &pb.InlineToken{File: thumbnail})
	}
	return result
}
