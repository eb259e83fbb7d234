package demo

import (
	"bytes"
	"context"
	"fmt"
	"image"
	"image/color"
	"image/jpeg"
	"math"
	"sync"

	"kith/actors/pb"
	"kith/gateway/client"
)

// scenes stand in a script for pictures that are uploaded as people upload theirs. Each is painted once, when it is first needed.
var scenes = map[string]func() ([]byte, error){
	"painted": bay{[3]paint{{46, 58, 120}, {222, 108, 124}, {255, 184, 108}}, paint{104, 72, 116}, paint{48, 42, 82}, paint{18, 44, 84}, 0.95, 0.48, 0}.file(),
	"dawn":    bay{[3]paint{{112, 146, 186}, {226, 196, 190}, {255, 222, 170}}, paint{134, 146, 172}, paint{78, 96, 124}, paint{60, 96, 128}, 0.45, 0.44, 1.1}.file(),
	"noon":    bay{[3]paint{{78, 152, 208}, {150, 204, 230}, {218, 238, 238}}, paint{118, 170, 152}, paint{54, 122, 88}, paint{16, 132, 142}, 1.2, 0.14, 0.25}.file(),
	"mist":    bay{[3]paint{{190, 208, 208}, {222, 230, 220}, {242, 238, 218}}, paint{146, 172, 158}, paint{62, 104, 88}, paint{92, 128, 122}, 0.3, 0.2, 0.7}.file(),
	"night":   bay{[3]paint{{10, 16, 44}, {30, 42, 88}, {86, 76, 120}}, paint{30, 36, 72}, paint{14, 18, 42}, paint{6, 14, 36}, 0.5, 0.2, 1.35}.file(),
	"amber":   bay{[3]paint{{226, 140, 92}, {248, 186, 112}, {255, 226, 156}}, paint{190, 110, 98}, paint{116, 62, 72}, paint{104, 66, 78}, 1.1, 0.36, 0.45}.file(),
}

func requireScene(l line, name string) error {
	if scenes[name] == nil {
		return l.errorf("there is no scene %q in images.go", name)
	}
	return nil
}

// upload paints a picture, and uploads it for a resident.
func (t *Town) upload(ctx context.Context, p *resident, scene string) (*pb.Media, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	token, err := t.tokenOf(p)
	if err != nil {
		return nil, err
	}
	file, err := scenes[scene]()
	if err != nil {
		return nil, err
	}
	ref, err := client.Upload(ctx, t.HTTP, token, scene+".jpg", int64(len(file)), bytes.NewReader(file))
	if err != nil {
		return nil, fmt.Errorf("%s uploads a picture: %w", p.ID, err)
	}
	return &pb.Media{Ref: ref}, nil
}

// A bay is a picture of the sun, or the moon, over hills and the sea.
type bay struct {
	sky               [3]paint // from above
	far, near, sea    paint
	sunX, sunY, hills float64 // hills is where the nearest one stands
}

func (b bay) file() func() ([]byte, error) {
	return sync.OnceValues(func() ([]byte, error) {
		picture := image.NewRGBA(image.Rect(0, 0, photoWidth, photoHeight))
		for column := range photoWidth {
			b.paintColumn(picture, column)
		}
		var file bytes.Buffer
		err := jpeg.Encode(&file, picture, &jpeg.Options{Quality: 90})
		return file.Bytes(), err
	})
}

// horizon is where the sea begins. Places are in heights of the picture.
const horizon = 0.6

// paintColumn paints the sky and the hills, and then their mirror image from what it has painted.
func (b bay) paintColumn(picture *image.RGBA, column int) {
	const edge = photoHeight / 2 // Outlines are two pixels wide.
	x := float64(column) / photoHeight
	hill := func(at, height, steep float64) float64 { return height * math.Exp(-steep*(x-at)*(x-at)) }
	far := horizon - hill(b.hills+0.3, 0.17, 9) - hill(1.45-b.hills, 0.07, 30) + 0.005*math.Sin(31*x) + 0.008
	near := horizon - hill(b.hills, 0.22, 12) + 0.004*math.Sin(47*x) + 0.008
	var above [photoHeight]paint
	for row := range photoHeight {
		y := float64(row) / photoHeight
		var c paint
		if depth := y - horizon; depth > 0 { // Waves grow towards the viewer.
			wave := math.Sin(70*math.Log(depth+0.06)+2*math.Sin(9*x+40*y)) * (0.004 + 0.12*depth)
			c = above[int(min(horizon-0.8*depth+wave, horizon-0.002)*photoHeight)].towards(b.sea, 0.25+1.4*depth)
		} else {
			fromSun := math.Sqrt((x-b.sunX)*(x-b.sunX) + (y-b.sunY)*(y-b.sunY))
			c = b.sky[0].towards(b.sky[1], y/0.4).towards(b.sky[2], (y-0.36)/0.24)
			c = c.towards(paint{255, 232, 190}, 0.8*math.Exp(-9*fromSun)).towards(paint{255, 246, 222}, (0.055-fromSun)*edge)
			c = c.towards(b.far, (y-far)*edge).towards(b.near, (y-near)*edge)
			above[row] = c
		}
		picture.SetRGBA(column, row, color.RGBA{uint8(c[0]), uint8(c[1]), uint8(c[2]), 255})
	}
}

// A paint has red, green and blue from 0 to 255.
type paint [3]float64

// towards mixes in a share of another paint.
func (p paint) towards(other paint, share float64) paint {
	for i := range p {
		p[i] += (other[i] - p[i]) * min(max(share, 0), 1)
	}
	return p
}
