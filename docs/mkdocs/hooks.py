"""Makes a site of pages that are written for GitHub. The settings are under `extra` in mkdocs.yml."""

import html
import logging
import posixpath
import re
import textwrap
from pathlib import Path

from mkdocs.structure.files import File

ROOT = Path(__file__).resolve().parents[2]
LOG = logging.getLogger("mkdocs.hooks")

# The patterns match code first, so that they skip it.
CODE_BLOCK = r"^ *```(?s:.*?)^ *```"
LINK = re.compile(CODE_BLOCK + r"|`[^`\n]*`|\]\((?![a-z]+:)(?P<path>[^)#\s]+)", re.MULTILINE)
LIST_ITEM = re.compile(
    CODE_BLOCK + r"|^(?P<first>(?:-|\d+\.) .*\n)(?P<rest>(?:\n*  .*\n)+)", re.MULTILINE
)
WARNING = re.compile(CODE_BLOCK + r"|^> \[!WARNING\]\n(?P<text>(?:>.*\n)+)", re.MULTILINE)

CONSOLE_BLOCK = re.compile(r'<div class="language-console highlight"(?=>(?P<content>.*?)</div>)', re.DOTALL)
HERE_DOCUMENT = re.compile(r"""(?<!<)<<-? *['"]?(\w+)""")
QUOTED_OR_COMMENT = re.compile(r"""'[^']*'|"(?:[^"\\]|(?s:\\.))*"|\\.|(?<=\s)#.*""")
TABLE = re.compile(r"<table>.*?</table>", re.DOTALL)
LONG_CODE = re.compile(r"(?<=<code>)[^<]{25,}")


def on_files(files, config):
    """Adds the pages that lie outside docs."""
    for uri, source in config.extra["included"].items():
        files.append(File.generated(config, uri, abs_src_path=str(ROOT / source)))
    return files


def on_page_markdown(markdown, page, config, files):
    # GitHub would show this setting as a table if it were in a page's front matter.
    if page.file.src_uri.startswith(tuple(config.extra["ranked_lower"])):
        page.meta["search"] = {"boost": 0.2}
    return box_warnings(indent_lists(rewrite_links(markdown, page.file, files, config.extra["repository"])))


def on_page_content(content, **_):
    return break_long_names(copy_commands_only(content))


def rewrite_links(markdown, source, files, repository):
    """Points each relative link at the site if that has the file, and otherwise at GitHub."""
    uris = {Path(file.abs_src_path).resolve(): file.src_uri for file in files if file.inclusion.is_included()}

    def rewrite(link):
        if not link["path"]:
            return link[0]
        target = (Path(source.abs_src_path).parent / link["path"]).resolve()
        if target in uris:
            return "](" + posixpath.relpath(uris[target], posixpath.dirname(source.src_uri) or ".")
        if not (target.exists() and target.is_relative_to(ROOT)):
            LOG.warning("%s links to %s, which is not in the repository", source.src_uri, link["path"])
            return link[0]
        kind = "tree" if target.is_dir() else "blob"
        return f"]({repository}/{kind}/main/{target.relative_to(ROOT).as_posix()}"

    # The charts' READMEs have absolute links, which should stay on the site too.
    to_root = posixpath.relpath(ROOT, Path(source.abs_src_path).parent)
    return LINK.sub(rewrite, markdown.replace(f"]({repository}/blob/main/", f"]({to_root}/"))


def indent_lists(markdown):
    """Indents the content of list items by four spaces. GitHub accepts fewer, and MkDocs does not."""

    def indent(item):
        if not item["first"]:
            return item[0]
        return item["first"] + textwrap.indent(indent_lists(textwrap.dedent(item["rest"])), "    ")

    return LIST_ITEM.sub(indent, markdown)


def box_warnings(markdown):
    """Turns GitHub's `> [!WARNING]` into an admonition."""

    def box(warning):
        if not warning["text"]:
            return warning[0]
        return "!!! warning\n\n" + re.sub(r"^> ?", "    ", warning["text"], flags=re.MULTILINE)

    return WARNING.sub(box, markdown)


def copy_commands_only(content):
    """Gives each console block the attribute data-copy, which the theme's copy button prefers to the block's text."""

    def mark(block):
        transcript = html.unescape(re.sub(r"<[^>]*>", "", block["content"]))
        script = "\n".join(commands(transcript))
        return f'{block[0]} data-copy="{html.escape(script)}"'

    return CONSOLE_BLOCK.sub(mark, content)


def commands(transcript):
    """Returns the commands without their prompts and their output."""
    found = []
    for line in transcript.splitlines():
        if found and not is_complete(found[-1]):
            found[-1] += "\n" + line
        elif line.startswith("$ "):
            found.append(line.removeprefix("$ "))
    return found


def is_complete(command):
    """A backslash, an open quote or a here-document continues a command on the next line."""
    if document := HERE_DOCUMENT.search(command):
        return command.endswith("\n" + document[1])
    return not re.search(r"""['"]|\\\Z""", QUOTED_OR_COMMENT.sub("", command))


def break_long_names(content):
    """Lets a long name or value in a table wrap between its parts. Otherwise it pushes the last column out of view."""

    def mark(code):
        return re.sub(r"(?<=\w[._/=])(?=\w)|(?<=[,:])(?!/)", "<wbr>", code[0])

    return TABLE.sub(lambda table: LONG_CODE.sub(mark, table[0]), content)
