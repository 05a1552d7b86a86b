#include "releases.h"

static const char *const OUTCOMES[] = {"untried", "worked", "failed"};

static enum outcome outcome_of(const char *word) {
  return equal(word, OUTCOMES[WORKED]) ? WORKED : equal(word, OUTCOMES[FAILED]) ? FAILED : UNTRIED;
}

// Returns the index of a release, or -1.
static int find(const struct history *history, long number) {
  for (int i = 0; i < history->count; i++) {
    if (history->releases[i].number == number) return i;
  }
  return -1;
}

// Returns the index of the last release that has worked and has another digest, or -1.
static int last_worked(const struct history *history, const char *other_than) {
  for (int i = history->count - 1; i >= 0; i--) {
    if (history->releases[i].outcome == WORKED && !equal(history->releases[i].digest, other_than)) return i;
  }
  return -1;
}

static bool is_needed(const struct history *history, int index) {
  long number = history->releases[index].number;
  return number == history->current || number == history->latest || index == last_worked(history, "");
}

static void forget(struct history *history, int index) {
  struct release *release = &history->releases[index];
  copy(release, release + 1, (--history->count - index) * sizeof *release);
}

// Failed attempts must not push out the release that a rollback needs, so that stays beyond the limit.
static void prune(struct history *history) {
  for (int i = history->count - history->kept - 1; i >= 0; i--) {
    int good = last_worked(history, "");
    if (!is_needed(history, i) && (good < 0 || i != last_worked(history, history->releases[good].digest))) forget(history, i);
  }
}

static void append(struct history *history, long number, const char *minutes, const char *digest, enum outcome outcome) {
  if (number <= history->latest || history->count == MAX_RELEASES) return;
  struct release *release = &history->releases[history->count++];
  release->number = history->latest = history->current = number;
  release->minutes = leading_number(minutes);
  release->outcome = outcome;
  FORMAT(release->digest, "%s", digest);
}

static void judge(struct history *history, long number, enum outcome outcome) {
  int index = find(history, number);
  if (index >= 0 && number == history->latest && number == history->current && history->releases[index].outcome != WORKED) {
    history->releases[index].outcome = outcome;
  }
}

bool apply(struct history *history, const char *const *words) {
  int count = 0;
  while (words[count]) count++;
  const char *operation = count ? words[0] : "", *wish = NULL;
  long number = count > 1 ? leading_number(words[1]) : 0;
  if (equal(operation, "add") && count >= 3) {
    append(history, history->latest + 1, words[1], words[2], UNTRIED);
    wish = words[3];
  } else if (equal(operation, "import") && count == 5) {
    append(history, number, words[2], words[3], outcome_of(words[4]));
  } else if ((equal(operation, "works") || equal(operation, "fails")) && count == 2) {
    judge(history, number, equal(operation, "works") ? WORKED : FAILED);
  } else if (equal(operation, "return")) {
    int good = last_worked(history, "");
    if (good >= 0) history->current = history->releases[good].number;
    wish = words[1];
  } else if (equal(operation, "drop") && count == 2) {
    int index = find(history, number);
    if (index >= 0 && !is_needed(history, index)) forget(history, index);
  } else if (equal(operation, "keep") && number >= 2 && number <= MOST_KEPT) {
    history->kept = number;
  } else if (!equal(operation, "read")) {
    return false;
  }
  if (wish && *wish && !equal(wish, "none")) FORMAT(history->wish, "%s", wish);
  prune(history);
  return true;
}

const char *choose(const struct history *history, const char *wish, const char *staged_wish, const char *built_digest) {
  int good = last_worked(history, "");
  bool runs_built = good >= 0 && history->releases[good].number == history->latest && equal(history->releases[good].digest, built_digest);
  if (equal(wish, history->wish)) return "return";
  if (after(wish, "built.") || after(wish, "offered.")) return runs_built ? "return" : "built";
  if (after(wish, "staged.") && equal(wish, staged_wish)) return "staged";
  return after(wish, "held.") ? "held" : "return";
}

#define ADD(...) (length += format(text + length, HISTORY_BYTES - length, __VA_ARGS__))
#define ADD_NUMBER(number) ((number) == NO_RELEASE ? ADD("- ") : ADD("%d ", (int)(number)))

size_t write_history(const struct history *history, char text[HISTORY_BYTES]) {
  size_t length = 0;
  int current = find(history, history->current), good = last_worked(history, "");
  ADD_NUMBER(history->latest);
  ADD_NUMBER(history->current);
  ADD("%s ", current < 0 ? "-" : OUTCOMES[history->releases[current].outcome]);
  ADD_NUMBER(good < 0 ? NO_RELEASE : history->releases[good].number);
  ADD("%d %s\n", (int)history->kept, history->wish);
  for (const struct release *release = history->releases; release < history->releases + history->count; release++) {
    ADD("%d %d %s %s\n", (int)release->number, (int)release->minutes, OUTCOMES[release->outcome], release->digest);
  }
  return length;
}

// Returns the next word, which is valid until the next call.
static const char *take_word(const char **text) {
  static char word[sizeof EMPTY_HISTORY.wish];
  size_t length = 0;
  for (; **text && **text != ' ' && **text != '\n'; ++*text) {
    if (length + 1 < sizeof word) word[length++] = **text;
  }
  if (**text) ++*text;
  word[length] = 0;
  return word;
}

static long take_number(const char **text) {
  const char *word = take_word(text);
  return equal(word, "-") ? NO_RELEASE : leading_number(word);
}

bool read_history(struct history *history, const char *text) {
  const char *rest = text;
  history->latest = take_number(&rest);
  history->current = take_number(&rest);
  take_word(&rest); // these two follow from the releases
  take_word(&rest);
  history->kept = take_number(&rest);
  FORMAT(history->wish, "%s", take_word(&rest));
  for (history->count = 0; *rest && history->count < MAX_RELEASES; history->count++) {
    struct release *release = &history->releases[history->count];
    release->number = take_number(&rest);
    release->minutes = take_number(&rest);
    release->outcome = outcome_of(take_word(&rest));
    FORMAT(release->digest, "%s", take_word(&rest));
  }
  char again[HISTORY_BYTES];
  write_history(history, again);
  return equal(again, text) && history->kept >= 2 && history->kept <= MOST_KEPT;
}
