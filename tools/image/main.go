// Command image builds an OCI image from binaries. Each architecture has one layer with its binary,
// and one index refers to all of them. It needs neither a container engine nor a network. The same
// binaries and time zone rules give an identical image.
//
//	image -name localhost/5spot-controller:v1 -version v1 -user 65532:65532 -about "What it does" -out bin/image/5spot-controller
//	  amd64=bin/linux-amd64/5spot-controller arm64=bin/linux-arm64/5spot-controller
//
// It writes an OCI layout for registries into the directory -out, and the same layout as an archive
// for containerd into the file -out.tar.
//
//	image -may-push NAME    checks that the registry would accept an image
//	image -push DIRECTORY   pushes a layout under the name that it was built for
package main

import (
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

func main() {
	d := description{}
	flag.StringVar(&d.name, "name", "", "the image's full name, with its tag")
	flag.StringVar(&d.version, "version", "", "the version in the labels of the image")
	flag.StringVar(&d.user, "user", "", "the UID:GID that the program runs as")
	flag.StringVar(&d.about, "about", "", "what the program does, in one sentence")
	out := flag.String("out", "", "the directory of the layout; the archive gets the suffix .tar")
	zoneinfo := flag.String("zoneinfo", "", "a directory of time zone rules, which are added if they are newer than Go's")
	goroot := flag.String("goroot", "", "with -zoneinfo: the GOROOT that has built the binaries")
	check := flag.String("may-push", "", "only check that an image of this name can be pushed")
	dir := flag.String("push", "", "only push the layout in this directory")
	flag.Parse()
	var err error
	switch {
	case *check != "":
		err = mayPush(*check)
	case *dir != "":
		err = push(*dir)
	default:
		err = run(d, *out, *zoneinfo, *goroot, flag.Args())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1)
	}
}

func run(d description, out, zoneinfo, goroot string, args []string) error {
	if d.name == "" || d.version == "" || d.user == "" || d.about == "" || out == "" || len(args) == 0 {
		return fmt.Errorf("usage: image -name NAME -version VERSION -user UID:GID -about TEXT -out DIRECTORY ARCHITECTURE=BINARY...")
	}
	created, err := sourceDate(os.Getenv("SOURCE_DATE_EPOCH"))
	if err != nil {
		return err
	}
	d.created = created
	for _, arg := range args {
		architecture, path, ok := strings.Cut(arg, "=")
		if !ok {
			return fmt.Errorf("%q is not ARCHITECTURE=BINARY", arg)
		}
		d.binaries = append(d.binaries, binary{architecture, path})
	}
	if zoneinfo != "" {
		if d.zones, err = newerZones(os.DirFS(zoneinfo), os.DirFS(goroot), os.Stdout); err != nil {
			return err
		}
	}
	return write(d, out)
}

// sourceDate returns the time for all files and metadata: SOURCE_DATE_EPOCH, or 1970 if it is not
// set.
func sourceDate(seconds string) (time.Time, error) {
	if seconds == "" {
		return time.Unix(0, 0).UTC(), nil
	}
	n, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("SOURCE_DATE_EPOCH=%q is not a number of seconds", seconds)
	}
	return time.Unix(n, 0).UTC(), nil
}
