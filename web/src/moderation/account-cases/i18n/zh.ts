import type { Strings } from './en.ts';

export const zh: Strings = {
  declaredAge: (band) => `填写的年龄：${band}`,
  bands: {
    AGE_UNKNOWN: '未填写或年龄不足',
    UNDER_14: '未满 14 岁',
    FROM_14_TO_15: '14–15 岁',
    FROM_16_TO_17: '16–17 岁',
    ADULT: '18 岁及以上',
  },
  minAge: (years) => `最低年龄：${years} 岁`,
  birthDate: '已核实的出生日期',
  birthDateHint: '请输入已核实的出生日期。系统仅保存年龄段。',
  eraseHint: '批准后将立即注销账号并删除其数据，此操作无法撤销。',
  lostAccount: '丢失的账号：用户 ID、@用户名、邮箱或手机号',
  accountToRestore: '要恢复的账号：',
  restoreHint: '请确认申请人是账号所有者。其登录方式将取代丢失账号的所有登录方式，包括两步验证。',
};
