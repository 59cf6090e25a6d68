# The manual as a site: scripts/site builds it. The navigation comes from docs/README.md.
site_name: inkmesh
site_dir: build/site
use_directory_urls: false # so that any web server will do, and the pages also open as files
strict: true
hooks:
  - docs_site/hooks.py

theme:
  name: material
  font: false # the theme would load its fonts from another site
  logo: assets/icon.svg
  favicon: assets/icon.svg
  features: [navigation.tabs, navigation.sections, navigation.top]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, primary: indigo, toggle: {icon: material/weather-night, name: Dark colors}}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, primary: indigo, toggle: {icon: material/weather-sunny, name: Light colors}}
extra_css: [assets/manual.css]
extra:
  generator: false

plugins:
  - search:
      separator: '[\s\-.,:;/=()\[\]{}"`]+' # `memory` finds limits.memory

markdown_extensions:
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # the anchors of GitHub
