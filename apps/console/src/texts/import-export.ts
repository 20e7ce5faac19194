/** Texts for import and export. */
export const importEn = {
  import: 'Import',
  importTitle: 'Import an archive',
  importText:
    "Choose the zip file that Apollo's portal, Nacos's console or Export here made. Documents become drafts in {{env}}, or in the environment that the archive names; nothing is released.",
  importDocuments_one: 'Draft {{count, number}} document',
  importDocuments_other: 'Draft {{count, number}} documents',
  imported_one: '{{count, number}} document is drafted. Release it when it is right.',
  imported_other: '{{count, number}} documents are drafted. Release them when they are right.',
  import_new: 'new',
  import_changed: 'changes the draft',
  import_same: 'the same already',
  export: 'Export',
} as const;

export const importZh: Readonly<Record<keyof typeof importEn, string>> = {
  import: '导入',
  importTitle: '导入配置包',
  importText:
    '选择 Apollo、Nacos 或本页面导出的 zip 文件。配置会成为 {{env}}（或配置包中所写环境）的草稿，不会发布。',
  importDocuments_one: '把 {{count, number}} 个文件放入草稿',
  importDocuments_other: '把 {{count, number}} 个文件放入草稿',
  imported_one: '{{count, number}} 个文件已放入草稿，确认后再发布。',
  imported_other: '{{count, number}} 个文件已放入草稿，确认后再发布。',
  import_new: '新增',
  import_changed: '修改草稿',
  import_same: '已相同',
  export: '导出',
};
