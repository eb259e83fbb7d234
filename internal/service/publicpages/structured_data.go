package publicpages

import (
	"cmp"
	"time"
)

// An object is a thing of schema.org. The template encodes it as JSON that cannot end its element.
type object map[string]any

// data returns what search engines are told about a page.
func (v *Visit) data(p *page) []object {
	tribe := object{"@type": "Organization", "name": p.Tribe.Name, "url": v.Origin + p.Tribe.Path}
	var all []object
	switch {
	case !p.Single:
		all = append(all, object{"@type": "Organization", "name": p.Tribe.Name, "url": tribe["url"], "description": p.Summary})
		for _, d := range p.Dates {
			all = append(all, v.event(d, tribe))
		}
	case p.Posts[0].Date != nil:
		all = append(all, v.event(p.Posts[0].Date, tribe))
	default:
		one := p.Posts[0]
		posting := object{
			"@type": "SocialMediaPosting", "url": v.Origin + one.Path, "headline": cmp.Or(one.Title, p.Summary),
			"datePublished": one.At.Format(time.RFC3339), "author": tribe,
		}
		if one.Named {
			posting["author"] = object{"@type": "Person", "name": one.Author}
		}
		all = append(all, posting)
	}
	for _, thing := range all {
		if thing["@context"] = "https://schema.org"; p.Picture != "" {
			thing["image"] = p.Picture
		}
	}
	return all
}

func (v *Visit) event(d *date, organiser object) object {
	event := object{
		"@type": "Event", "name": d.Title, "description": d.description, "url": v.Origin + d.Path, "organizer": organiser,
		"startDate": d.Starts.Format(time.RFC3339), "endDate": d.Ends.Format(time.RFC3339), "eventStatus": "https://schema.org/EventScheduled",
	}
	if d.Cancelled {
		event["eventStatus"] = "https://schema.org/EventCancelled"
	}
	if at := d.Area; at != nil {
		event["location"] = object{
			"@type": "Place", "name": v.Language.Say("Around") + " " + at.String(),
			"geo": object{"@type": "GeoCoordinates", "latitude": at.Latitude, "longitude": at.Longitude},
		}
	}
	return event
}
