#include "../harts/other_hart.S"
