// Package inventory reads lists of workstations as people type them and spreadsheets save them.
package inventory

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/width"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/schedule"
)

// Fields of a host. Each is the name of a column and, except for Name, of a flag.
const (
	Name      = "name"
	Address   = "address"
	Port      = "port"
	User      = "ssh-user"
	KeyFile   = "ssh-key"
	KeySecret = "ssh-secret"
	Timezone  = "timezone"
	Labels    = "labels"

	MAC         = "mac-address"
	WakeAddress = "wake-address"
)

// Host is a workstation. All fields but Name and Address are optional.
type Host struct {
	Name, Address, User, KeyFile, KeySecret, Timezone string
	Port                                              int
	Labels                                            map[string]string
	Wake                                              *v1beta1.WakeOnLAN
	// Origin is the file and line, followed by ": ", or empty.
	Origin string
}

// New validates the fields of a host. defaults has the values of those that are empty.
func New(fields, defaults map[string]string) (Host, error) {
	f := map[string]string{}
	for field, value := range fields {
		f[field] = Clean(value)
	}
	if err := splitAddress(f); err != nil {
		return Host{}, err
	}
	hasKey := f[KeyFile] != "" || f[KeySecret] != ""
	for field, value := range defaults {
		if f[field] == "" && (!hasKey || field != KeyFile && field != KeySecret) {
			f[field] = Clean(value)
		}
	}
	h := Host{
		Name: strings.ToLower(f[Name]), Address: CanonicalWithDot(f[Address]), User: strings.TrimSuffix(f[User], "."),
		KeyFile: f[KeyFile], KeySecret: strings.ToLower(f[KeySecret]), Timezone: f[Timezone],
	}
	if strings.EqualFold(h.User, "root") {
		h.User = "root"
	}
	var err error
	if h.Port, err = parsePort(f[Port]); err != nil {
		return h, err
	}
	if h.Labels, err = labels.ConvertSelectorToLabelsMap(strings.ReplaceAll(f[Labels], ";", ",")); err != nil {
		return h, fmt.Errorf("labels %.80q are not valid; write them like floor=2,team=a", f[Labels])
	}
	h.Wake, err = parseWake(f, h.Address)
	return h, cmp.Or(h.validate(), err)
}

var terminalColour = regexp.MustCompile("\x1b\\[[0-9;]*m")

// Clean removes what copying adds to a value: spaces, quotes, invisible characters, colours and long
// dashes.
func Clean(value string) string {
	value = strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Cf, r):
			return -1
		case unicode.Is(unicode.Pd, r):
			return '-'
		}
		return r
	}, width.Fold.String(terminalColour.ReplaceAllString(value, "")))
	return strings.TrimFunc(strings.TrimPrefix(value, `="`), func(r rune) bool {
		return unicode.IsSpace(r) || unicode.Is(unicode.Quotation_Mark, r)
	})
}

// Canonical returns the same text for all spellings of an IP address or DNS name.
func Canonical(address string) string {
	if ip, err := netip.ParseAddr(strings.Trim(address, "[]")); err == nil {
		return ip.Unmap().String()
	}
	return strings.TrimSuffix(strings.ToLower(address), ".")
}

// CanonicalWithDot is Canonical, except that a DNS name keeps its final dot. Without the dot, a
// resolver tries its search domains first, and may find another computer.
func CanonicalWithDot(address string) string {
	canonical := Canonical(address)
	if _, err := netip.ParseAddr(canonical); err != nil && strings.HasSuffix(address, ".") && isAddress(canonical) {
		return canonical + "."
	}
	return canonical
}

// splitAddress moves the parts of an address such as admin@ws-1:2222 to their fields. It removes a
// mask, unless the address is that of the network.
func splitAddress(f map[string]string) error {
	whole, parts := f[Address], map[string]string{}
	f[Address] = strings.TrimPrefix(whole, "ssh://")
	if user, address, found := strings.CutLast(f[Address], "@"); found {
		parts[User], f[Address] = user, address
	}
	if host, port, err := net.SplitHostPort(f[Address]); err == nil {
		f[Address], parts[Port] = host, port
	} else if ip, err := netip.ParsePrefix(f[Address]); err == nil && (ip != ip.Masked() || ip.IsSingleIP()) {
		f[Address] = ip.Addr().String()
	}
	for field, part := range parts {
		if f[field] != "" && f[field] != part {
			return fmt.Errorf("address %.80q contradicts %s %.80q; remove one of the two", whole, field, f[field])
		}
		f[field] = part
	}
	return nil
}

// portFormat has the number formats of spreadsheets: 22.00, 2,222 and 2'222.
var portFormat = regexp.MustCompile(`^(\d+)(?:[.,'’\pZ](\d{3}))?(?:[.,]00?)?$`)

func parsePort(text string) (int, error) {
	if text == "" {
		return 0, nil
	}
	parts := portFormat.FindStringSubmatch(text)
	if parts != nil && parts[2] != "000" { // 22.000 is 22 or 22000
		if port, err := strconv.ParseUint(parts[1]+parts[2], 10, 16); err == nil && port > 0 {
			return int(port), nil
		}
	}
	return 0, fmt.Errorf("port %.80q is not valid; write a number from 1 to 65535, for example 22", text)
}

func (h Host) validate() error {
	_, zoneErr := schedule.ParseZone(Timezone, h.Timezone)
	switch {
	case !isName(h.Name) || len(h.Name) > validation.DNS1123LabelMaxLength:
		return fmt.Errorf("name %.80q is not valid; use 1 to 63 letters, digits, '-' and '.', for example ws-1", h.Name)
	case h.Address == "":
		return fmt.Errorf("%s has no address; give its IP address or DNS name", h.Name)
	case !isAddress(h.Address) && isAddress(strings.ReplaceAll(h.Address, "_", "x")):
		return fmt.Errorf("address %.80q has an underscore, which lend does not accept; give the host's IP address, or write a manifest with this DNS name", h.Address)
	case !isAddress(h.Address):
		return fmt.Errorf("address %.80q is not valid; give one DNS name, or the IP address of one host without leading zeros", h.Address)
	case strings.ContainsFunc(h.User, unicode.IsSpace):
		return fmt.Errorf("user %.80q is not valid; give the login for SSH, for example root", h.User)
	case h.KeyFile != "" && h.KeySecret != "":
		return fmt.Errorf("%s has both %s and %s; remove one of the two", h.Name, KeyFile, KeySecret)
	case h.KeySecret != "" && !isName(h.KeySecret):
		return fmt.Errorf("the value of %s is not a valid Secret name; for a key file, use %s", KeySecret, KeyFile)
	case zoneErr != nil:
		return fmt.Errorf("timezone %.80q is unknown; give an IANA name, for example Europe/Zurich", h.Timezone)
	}
	return nil
}

func isName(text string) bool { return len(validation.IsDNS1123Subdomain(text)) == 0 }

// isAddress rejects names that end in a number: they are mistyped IP addresses.
func isAddress(text string) bool {
	_, err := netip.ParseAddr(text)
	name := strings.TrimSuffix(text, ".")
	return err == nil || isName(name) && strings.Trim(name[strings.LastIndex(name, ".")+1:], "0123456789") != ""
}
