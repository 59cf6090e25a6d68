# The command line of the shell scripts in this folder. Each one sets `usage` to its arguments, and sources this file before it
# changes the directory.

# Ends with a message about a wrong command line.
refuse() {
  local name=scripts/${0##*/}
  printf '%s: %s\nusage: %s\n%s --help says more.\n' "$name" "$1" "$name${usage:+ $usage}" "$name" >&2
  exit 2
}

# answer_help ARGUMENT...: if one of them asks for help, prints the comment at the top of the script, and ends.
answer_help() {
  local word
  for word in "$@"; do
    if [ "$word" = -h ] || [ "$word" = --help ]; then
      sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"
      exit 0
    fi
  done
}

# refuse_unknown_options TEXT ARGUMENT...: TEXT names the known options, as a program's help does. They may have a value attached,
# as in --seed=7 and -j4.
refuse_unknown_options() {
  local known=" ${1//[^[:alnum:]-]/ } " word name
  shift
  for word in "$@"; do
    case $word in
      -[[:alpha:]][0-9]*) name=${word:0:2} ;;
      -*) name=${word%%=*} ;;
      *) continue ;;
    esac
    [[ $name == *[[:alpha:]]* && $known == *" $name "* ]] || refuse "unknown option $word"
  done
}
