package manager

import (
	"context"
	"regexp"
	"sync"

	"k8s.io/client-go/rest"
	"k8s.io/utils/lru"
	"sigs.k8s.io/controller-runtime/pkg/log"
)

// noticeLimit is the number of deprecation notices that are remembered. A tenant's templates can
// cause any number of different ones.
const noticeLimit = 100

// warningLogger logs the warnings of an API server, but each deprecation notice only once. The server
// repeats such a notice in every response for a deprecated kind.
type warningLogger struct {
	next        rest.WarningHandlerWithContext
	deprecation *regexp.Regexp

	mu     sync.Mutex
	logged *lru.Cache
}

func newWarningLogger() *warningLogger {
	return &warningLogger{
		next:        log.NewKubeAPIWarningLogger(log.KubeAPIWarningLoggerOptions{}),
		deprecation: regexp.MustCompile(`(?i)(^|\s)deprecat`), // not a field path such as status.deprecated
		logged:      lru.New(noticeLimit),
	}
}

func (w *warningLogger) HandleWarningHeaderWithContext(ctx context.Context, code int, agent, message string) {
	if !w.deprecation.MatchString(message) || w.remember(message) {
		w.next.HandleWarningHeaderWithContext(ctx, code, agent, message)
	}
}

// remember records a notice, and reports whether it is new.
func (w *warningLogger) remember(notice string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, known := w.logged.Get(notice)
	w.logged.Add(notice, nil)
	return !known
}
